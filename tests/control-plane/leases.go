package main

import (
	"context"
	"time"

	coordinationv1 "k8s.io/api/coordination/v1"
	v1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/util/wait"
)

// The defaults of a kubelet.
const (
	leaseSeconds = 40
	leaseRenewal = 10 * time.Second
)

// renewLeases renews the Lease of each node that has a kubelet.
func (k *kubelets) renewLeases(ctx context.Context) {
	renewed := map[string]time.Time{}
	wait.UntilWithContext(ctx, func(ctx context.Context) {
		nodes, _ := k.factory.Core().V1().Nodes().Lister().List(labels.Everything())
		for _, node := range nodes {
			if time.Since(renewed[node.Name]) < leaseRenewal || !k.hasKubelet(node.Name) {
				continue
			}
			if err := k.renewLease(ctx, node); err != nil {
				logFailure(err, node)
				continue
			}
			renewed[node.Name] = time.Now()
		}
	}, 250*time.Millisecond)
}

func (k *kubelets) renewLease(ctx context.Context, node *v1.Node) error {
	leases := k.client.CoordinationV1().Leases(v1.NamespaceNodeLease)
	lease, err := leases.Get(ctx, node.Name, metav1.GetOptions{})
	if apierrors.IsNotFound(err) {
		lease = &coordinationv1.Lease{ObjectMeta: metav1.ObjectMeta{Name: node.Name}}
	} else if err != nil {
		return err
	}
	lease.OwnerReferences = []metav1.OwnerReference{
		{APIVersion: "v1", Kind: "Node", Name: node.Name, UID: node.UID},
	}
	// An update creates a lease that does not exist.
	lease.Spec.RenewTime = new(metav1.NowMicro())
	lease.Spec.LeaseDurationSeconds = new(int32(leaseSeconds))
	_, err = leases.Update(ctx, lease, metav1.UpdateOptions{})
	return err
}

package main

import (
	"context"
	"time"

	v1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/tools/cache"
	"k8s.io/klog/v2"
	"k8s.io/kubernetes/pkg/controller/nodelifecycle"
	"k8s.io/kubernetes/pkg/controller/podgc"
	"k8s.io/kubernetes/pkg/controller/tainteviction"
	nodeutil "k8s.io/kubernetes/pkg/controller/util/node"
)

// Annotations with which a test breaks the cluster. The value is "true".
const (
	// On a node: its kubelet sends no heartbeats, and neither starts nor removes pods.
	annotationOff = "stand-in.quorate.dev/off"
	// On a pod: its containers crash.
	annotationCrash = "stand-in.quorate.dev/crash"
)

const (
	// How often kubelets report, and how often the controllers check.
	heartbeatPeriod = 500 * time.Millisecond
	// How long a silent node stays ready. A busy test machine must not make healthy nodes fail.
	nodeGracePeriod = 6 * time.Second
	// How long the pods of a deleted node stay.
	orphanGracePeriod = 2 * time.Second
	// How many nodes of a zone get the NoExecute taint each second.
	evictionRate = 100
	// kube-controller-manager's defaults.
	largeClusterNodes  = 50
	unhealthyZoneShare = 0.55
	terminatedPodsMax  = 12500
)

// newFailureControllers returns the loops of the controllers that react to failed nodes, and of the
// heartbeats that they watch.
func newFailureControllers(ctx context.Context, k *kubelets) ([]func(context.Context), error) {
	pods, nodes := k.factory.Core().V1().Pods(), k.factory.Core().V1().Nodes()
	lifecycle, err := nodelifecycle.NewNodeLifecycleController(ctx,
		k.factory.Coordination().V1().Leases(), pods, nodes, k.factory.Apps().V1().DaemonSets(),
		k.client, heartbeatPeriod, nodeGracePeriod, nodeGracePeriod,
		evictionRate, evictionRate, largeClusterNodes, unhealthyZoneShare)
	if err != nil {
		return nil, err
	}
	evictions, err := tainteviction.New(ctx, k.client, pods, nodes, "taint-eviction-controller")
	if err != nil {
		return nil, err
	}
	collector := podgc.NewPodGCInternal(
		ctx, k.client, pods, nodes, terminatedPodsMax, heartbeatPeriod, orphanGracePeriod)
	heartbeats := func(ctx context.Context) { wait.UntilWithContext(ctx, k.report, heartbeatPeriod) }
	return []func(context.Context){lifecycle.Run, evictions.Run, collector.Run, heartbeats}, nil
}

// hasKubelet reports whether the node exists and is switched on.
func (k *kubelets) hasKubelet(name string) bool {
	node, err := k.factory.Core().V1().Nodes().Lister().Get(name)
	return err == nil && node.Annotations[annotationOff] != "true"
}

// report runs one round of all kubelets. The next round repeats what fails.
func (k *kubelets) report(ctx context.Context) {
	core := k.factory.Core().V1()
	nodes, _ := core.Nodes().Lister().List(labels.Everything())
	pods, _ := core.Pods().Lister().List(labels.Everything())
	var group wait.Group
	for _, node := range nodes {
		if k.hasKubelet(node.Name) {
			group.Start(func() { logFailure(k.heartbeat(ctx, node), node) })
		}
	}
	for _, pod := range pods {
		if k.hasKubelet(pod.Spec.NodeName) {
			k.queue.Add(cache.MetaObjectToName(pod))
		}
	}
	group.Wait()
}

func logFailure(err error, object klog.KMetadata) {
	if err != nil && !apierrors.IsNotFound(err) && !apierrors.IsConflict(err) {
		klog.ErrorS(err, "A kubelet failed to report.", "object", klog.KObj(object))
	}
}

// heartbeat renews the lease of the node, and reports the node as ready.
func (k *kubelets) heartbeat(ctx context.Context, node *v1.Node) error {
	if err := k.renewLease(ctx, node); err != nil {
		return err
	}

	_, ready := nodeutil.GetNodeCondition(&node.Status, v1.NodeReady)
	if ready != nil && ready.Status == v1.ConditionTrue {
		return nil
	}
	node = node.DeepCopy()
	node.Status.Conditions = []v1.NodeCondition{{
		Type: v1.NodeReady, Status: v1.ConditionTrue, Reason: "KubeletReady",
		LastHeartbeatTime: metav1.Now(), LastTransitionTime: metav1.Now(),
	}}
	_, err := k.client.CoreV1().Nodes().UpdateStatus(ctx, node, metav1.UpdateOptions{})
	return err
}

func crash(status *v1.PodStatus) {
	for index := range status.Conditions {
		status.Conditions[index].Status = v1.ConditionFalse
	}
	for index := range status.ContainerStatuses {
		container := &status.ContainerStatuses[index]
		container.Ready = false
		container.State = v1.ContainerState{Waiting: &v1.ContainerStateWaiting{Reason: "CrashLoopBackOff"}}
	}
}

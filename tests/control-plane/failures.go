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
	"k8s.io/klog/v2"
	podutil "k8s.io/kubernetes/pkg/api/v1/pod"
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
func newFailureControllers(ctx context.Context, s *standIns) ([]func(context.Context), error) {
	pods, nodes := s.factory.Core().V1().Pods(), s.factory.Core().V1().Nodes()
	lifecycle, err := nodelifecycle.NewNodeLifecycleController(ctx,
		s.factory.Coordination().V1().Leases(), pods, nodes, s.factory.Apps().V1().DaemonSets(),
		s.client, heartbeatPeriod, nodeGracePeriod, nodeGracePeriod,
		evictionRate, evictionRate, largeClusterNodes, unhealthyZoneShare)
	if err != nil {
		return nil, err
	}
	evictions, err := tainteviction.New(ctx, s.client, pods, nodes, "taint-eviction-controller")
	if err != nil {
		return nil, err
	}
	collector := podgc.NewPodGCInternal(
		ctx, s.client, pods, nodes, terminatedPodsMax, heartbeatPeriod, orphanGracePeriod)
	kubelets := func(ctx context.Context) { wait.UntilWithContext(ctx, s.report, heartbeatPeriod) }
	return []func(context.Context){lifecycle.Run, evictions.Run, collector.Run, kubelets}, nil
}

// hasKubelet reports whether the node exists and is switched on.
func (s *standIns) hasKubelet(name string) bool {
	node, err := s.factory.Core().V1().Nodes().Lister().Get(name)
	return err == nil && node.Annotations[annotationOff] != "true"
}

// report runs one round of all kubelets. The next round repeats what fails.
func (s *standIns) report(ctx context.Context) {
	core := s.factory.Core().V1()
	nodes, _ := core.Nodes().Lister().List(labels.Everything())
	pods, _ := core.Pods().Lister().List(labels.Everything())
	var group wait.Group
	for _, node := range nodes {
		if s.hasKubelet(node.Name) {
			group.Start(func() { logFailure(s.heartbeat(ctx, node), node) })
		}
	}
	for _, pod := range pods {
		if s.hasKubelet(pod.Spec.NodeName) {
			group.Start(func() { logFailure(s.syncPod(ctx, pod), pod) })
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
func (s *standIns) heartbeat(ctx context.Context, node *v1.Node) error {
	leases := s.client.CoordinationV1().Leases(v1.NamespaceNodeLease)
	lease, err := leases.Get(ctx, node.Name, metav1.GetOptions{})
	if apierrors.IsNotFound(err) {
		lease = &coordinationv1.Lease{ObjectMeta: metav1.ObjectMeta{Name: node.Name}}
	} else if err != nil {
		return err
	}
	// An update creates a lease that does not exist.
	lease.Spec.RenewTime = new(metav1.NowMicro())
	if _, err := leases.Update(ctx, lease, metav1.UpdateOptions{}); err != nil {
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
	_, err = s.client.CoreV1().Nodes().UpdateStatus(ctx, node, metav1.UpdateOptions{})
	return err
}

// syncPod removes a deleted pod, and corrects the status of any other.
func (s *standIns) syncPod(ctx context.Context, pod *v1.Pod) error {
	if pod.DeletionTimestamp != nil {
		s.end(pod)
		return nil
	}
	status := statusOf(pod)
	if pod.Annotations[annotationCrash] == "true" {
		crash(&status)
	}
	isCurrent := pod.Status.Phase == status.Phase &&
		podutil.IsPodReady(pod) == podutil.IsPodReadyConditionTrue(status)
	if isCurrent || podutil.IsPodTerminal(pod) {
		return nil
	}

	pod = pod.DeepCopy()
	reported := status.Conditions
	status.Conditions = pod.Status.Conditions
	for _, condition := range reported {
		podutil.UpdatePodCondition(&status, &condition)
	}
	status.QOSClass = pod.Status.QOSClass
	pod.Status = status
	_, err := s.client.CoreV1().Pods(pod.Namespace).UpdateStatus(ctx, pod, metav1.UpdateOptions{})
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

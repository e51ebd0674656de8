package main

import (
	"context"
	"crypto/sha256"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	v1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/informers"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/tools/cache"
	"k8s.io/client-go/util/workqueue"
	resourcehelper "k8s.io/component-helpers/resource"
	podutil "k8s.io/kubernetes/pkg/api/v1/pod"
)

// On a pod: how long its containers take to end, such as "20s". The grace period is the limit.
const annotationEndsAfter = "stand-in.quorate.dev/ends-after"

const (
	// The time from a binding to the first report of the kubelet.
	firstReportMin = 500 * time.Millisecond
	firstReportMax = 1500 * time.Millisecond
	// The time that the containers of a deleted pod take to end.
	endingMin = time.Second
	endingMax = 4 * time.Second
	// How many pods are written at the same time.
	podsAtOnce = 16
)

// kubelets stand in for the kubelets of all nodes. Like real ones, they reject pods that do not fit,
// report late, and remove a deleted pod only when its containers have ended.
type kubelets struct {
	client  kubernetes.Interface
	factory informers.SharedInformerFactory
	queue   workqueue.TypedDelayingInterface[cache.ObjectName]
	// Nodes can be off, and pods can crash.
	failures bool
	// All pods are admitted, and start and end at once.
	instant bool

	mutex sync.Mutex
	// The bound pods, by node.
	pods map[string]map[types.UID]boundPod
}

// boundPod is what a kubelet remembers about a pod.
type boundPod struct {
	// Empty if the pod is rejected or has finished.
	requests v1.ResourceList
	// The resource for which the pod is rejected; empty if it is admitted.
	lacks v1.ResourceName
	// The kubelet writes nothing before this time.
	due        time.Time
	isStopping bool
}

func newKubelets(
	client kubernetes.Interface, factory informers.SharedInformerFactory, failures, instant bool,
) *kubelets {
	k := &kubelets{
		client: client, factory: factory, failures: failures, instant: instant,
		queue: workqueue.NewTypedDelayingQueue[cache.ObjectName](),
		pods:  map[string]map[types.UID]boundPod{},
	}
	_, _ = factory.Core().V1().Pods().Informer().AddEventHandler(cache.ResourceEventHandlerFuncs{
		AddFunc: k.observe,
		UpdateFunc: func(old, object any) {
			if old.(*v1.Pod).UID != object.(*v1.Pod).UID {
				k.forget(old)
			}
			k.observe(object)
		},
		DeleteFunc: k.forget,
	})
	return k
}

// observe gets the pods in the order of their bindings, so the last of two pods is the one that is rejected.
func (k *kubelets) observe(object any) {
	pod := object.(*v1.Pod)
	node := pod.Spec.NodeName
	if node == "" {
		return
	}
	k.mutex.Lock()
	defer k.mutex.Unlock()

	bound, isKnown := k.pods[node][pod.UID]
	requests := resourcehelper.PodRequests(pod, resourcehelper.PodResourcesOptions{})
	requests[v1.ResourcePods] = resource.MustParse("1")
	if !isKnown && !k.instant && pod.Status.Phase == v1.PodPending {
		bound.lacks = k.lacking(node, requests)
		bound.due = time.Now().Add(between(firstReportMin, firstReportMax))
	}
	if pod.DeletionTimestamp != nil && !bound.isStopping && !k.instant {
		bound.isStopping = true
		bound.due = time.Now().Add(endingTime(pod))
	}
	bound.requests = requests
	if bound.lacks != "" || podutil.IsPodTerminal(pod) {
		bound.requests = nil
	}

	if k.pods[node] == nil {
		k.pods[node] = map[types.UID]boundPod{}
	}
	k.pods[node][pod.UID] = bound
	k.queue.Add(cache.MetaObjectToName(pod))
}

func (k *kubelets) forget(object any) {
	if last, isMissed := object.(cache.DeletedFinalStateUnknown); isMissed {
		object = last.Obj
	}
	pod := object.(*v1.Pod)
	k.mutex.Lock()
	defer k.mutex.Unlock()
	delete(k.pods[pod.Spec.NodeName], pod.UID)
}

// lacking returns a resource of which the node has too little left. Terminating pods still use theirs.
func (k *kubelets) lacking(name string, requests v1.ResourceList) v1.ResourceName {
	node, err := k.factory.Core().V1().Nodes().Lister().Get(name)
	if err != nil {
		return ""
	}
	for kind, request := range requests {
		left := node.Status.Allocatable[kind].DeepCopy()
		for _, other := range k.pods[name] {
			left.Sub(other.requests[kind])
		}
		if !request.IsZero() && left.Cmp(request) < 0 {
			return kind
		}
	}
	return ""
}

func endingTime(pod *v1.Pod) time.Duration {
	ending, err := time.ParseDuration(pod.Annotations[annotationEndsAfter])
	if err != nil {
		ending = between(endingMin, endingMax)
	}
	grace := time.Duration(math.MaxInt64)
	if seconds := pod.DeletionGracePeriodSeconds; seconds != nil {
		grace = time.Duration(*seconds) * time.Second
	}
	return min(ending, grace)
}

func between(shortest, longest time.Duration) time.Duration {
	return shortest + rand.N(longest-shortest)
}

func (k *kubelets) run(ctx context.Context) {
	k.factory.WaitForCacheSyncWithContext(ctx)
	var group wait.Group
	for range podsAtOnce {
		group.Start(func() {
			for k.next(ctx) {
			}
		})
	}
	<-ctx.Done()
	k.queue.ShutDown()
	group.Wait()
}

func (k *kubelets) next(ctx context.Context) bool {
	name, ended := k.queue.Get()
	if ended {
		return false
	}
	defer k.queue.Done(name)
	pod, err := k.factory.Core().V1().Pods().Lister().Pods(name.Namespace).Get(name.Name)
	if err != nil || (k.failures && !k.hasKubelet(pod.Spec.NodeName)) {
		return true
	}
	k.mutex.Lock()
	bound, isKnown := k.pods[pod.Spec.NodeName][pod.UID]
	k.mutex.Unlock()

	// The lister can be ahead of observe, which queues the pod again.
	isDeleted := pod.DeletionTimestamp != nil
	if !isKnown || (isDeleted && !bound.isStopping && !k.instant) {
		return true
	}
	if left := time.Until(bound.due); left > 0 {
		k.queue.AddAfter(name, left)
		return true
	}
	if isDeleted {
		err = k.end(ctx, pod)
	} else if k.failures || pod.Status.Phase == v1.PodPending {
		err = k.writeStatus(ctx, pod, bound.lacks)
	}
	if err != nil && !apierrors.IsNotFound(err) {
		logFailure(err, pod)
		k.queue.AddAfter(name, retryAfter)
	}
	return true
}

// end does what a kubelet does after the containers of a deleted pod have ended, and what the garbage
// collector does before it: nothing belongs to a pod.
func (k *kubelets) end(ctx context.Context, pod *v1.Pod) error {
	pods := k.client.CoreV1().Pods(pod.Namespace)
	waits := slices.IndexFunc(pod.Finalizers, func(finalizer string) bool {
		return finalizer == metav1.FinalizerDeleteDependents || finalizer == metav1.FinalizerOrphanDependents
	})
	options := metav1.NewPreconditionDeleteOptions(string(pod.UID))
	options.GracePeriodSeconds = new(int64)
	err := pods.Delete(ctx, pod.Name, *options)
	if err == nil && waits >= 0 {
		patch := fmt.Appendf(nil, `[{"op": "test", "path": "/metadata/uid", "value": %q},
			{"op": "remove", "path": "/metadata/finalizers/%d"}]`, pod.UID, waits)
		_, err = pods.Patch(ctx, pod.Name, types.JSONPatchType, patch, metav1.PatchOptions{})
	}
	return err
}

// writeStatus corrects the status of a pod.
func (k *kubelets) writeStatus(ctx context.Context, pod *v1.Pod, lacks v1.ResourceName) error {
	status := statusOf(pod)
	if lacks != "" {
		status = v1.PodStatus{
			Phase: v1.PodFailed, Reason: "OutOf" + string(lacks),
			Message: "Pod was rejected: Node didn't have enough resource: " + string(lacks),
		}
	} else if k.failures && pod.Annotations[annotationCrash] == "true" {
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
	_, err := k.client.CoreV1().Pods(pod.Namespace).UpdateStatus(ctx, pod, metav1.UpdateOptions{})
	return err
}

func statusOf(pod *v1.Pod) v1.PodStatus {
	phase, ready := v1.PodRunning, v1.ConditionTrue
	if pod.Spec.RestartPolicy != v1.RestartPolicyAlways {
		phase, ready = v1.PodSucceeded, v1.ConditionFalse
	}
	// Every address in 127.0.0.0/8 is this machine, so that programs can answer for pods.
	sum := sha256.Sum256([]byte(pod.UID))
	address := fmt.Sprintf("127.%d.%d.%d", sum[0]|1, sum[1], sum[2]|1)
	status := v1.PodStatus{
		Phase:  phase,
		PodIP:  address,
		PodIPs: []v1.PodIP{{IP: address}},
		Conditions: []v1.PodCondition{
			{Type: v1.ContainersReady, Status: ready}, {Type: v1.PodReady, Status: ready},
		},
	}
	if phase == v1.PodSucceeded {
		return status
	}
	now := metav1.Now()
	for _, container := range pod.Spec.Containers {
		status.ContainerStatuses = append(status.ContainerStatuses, v1.ContainerStatus{
			Name: container.Name, Image: container.Image, Ready: true,
			State: v1.ContainerState{Running: &v1.ContainerStateRunning{StartedAt: now}},
			// Without them, kube-apiserver refuses to resize the pod.
			Resources: &container.Resources, AllocatedResources: container.Resources.Requests,
		})
	}
	return status
}

package main

import (
	"context"
	"encoding/json"
	"fmt"
	"hash/fnv"
	"slices"
	"strings"
	"time"

	v1 "k8s.io/api/core/v1"
	storagev1 "k8s.io/api/storage/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/informers"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/tools/cache"
	"k8s.io/client-go/tools/reference"
	"k8s.io/client-go/util/workqueue"
	volume "k8s.io/component-helpers/storage/volume"
	"k8s.io/klog/v2"
	"k8s.io/kubernetes/pkg/api/legacyscheme"
)

// What a StorageClass tells its provisioner, if that is ours.
const (
	// The provisioner for which we stand in.
	provisioner = "stand-in.quorate.dev"
	// The label of nodes that decides from where a volume is reached. Without it from everywhere.
	parameterTopology = "topology"
	// How long the making of a volume takes, such as "300ms".
	parameterDelay = "delay"
	// The values of that label, with commas, for which no volume can be made.
	parameterRefuses = "refuses"
)

const (
	// How many volumes are in the making at most.
	volumesAtOnce = 32
	// How long a provisioner waits before it takes up again what has failed.
	retryAfter = 200 * time.Millisecond
)

// standIns are kubelets that take every pod for running, or for finished if it is to end, and a provisioner for each class that
// names it.
type standIns struct {
	client  kubernetes.Interface
	factory informers.SharedInformerFactory
	claims  workqueue.TypedDelayingInterface[cache.ObjectName]
}

func newStandIns(client kubernetes.Interface, factory informers.SharedInformerFactory) *standIns {
	claims := workqueue.NewTypedDelayingQueue[cache.ObjectName]()
	s := &standIns{client: client, factory: factory, claims: claims}
	_, _ = factory.Core().V1().PersistentVolumeClaims().Informer().AddEventHandler(onChange(func(object any) {
		s.claims.Add(cache.MetaObjectToName(object.(*v1.PersistentVolumeClaim)))
	}))
	return s
}

func onChange(react func(object any)) cache.ResourceEventHandler {
	return cache.ResourceEventHandlerFuncs{
		AddFunc:    react,
		UpdateFunc: func(_, object any) { react(object) },
	}
}

// runPodsAtOnce starts every bound pod and removes every deleted one, whatever the state of its node.
func (s *standIns) runPodsAtOnce() {
	_, _ = s.factory.Core().V1().Pods().Informer().AddEventHandler(onChange(func(object any) {
		pod := object.(*v1.Pod)
		switch {
		case pod.Spec.NodeName == "":
		case pod.DeletionTimestamp != nil:
			go s.end(pod)
		case pod.Status.Phase == v1.PodPending:
			go s.start(pod)
		}
	}))
}

// start does what a kubelet does that can run the pod.
func (s *standIns) start(pod *v1.Pod) {
	patch, err := json.Marshal(map[string]v1.PodStatus{"status": statusOf(pod)})
	if err == nil {
		pods := s.client.CoreV1().Pods(pod.Namespace)
		_, err = pods.Patch(context.Background(), pod.Name, types.StrategicMergePatchType,
			patch, metav1.PatchOptions{}, "status")
	}
	if err != nil && !apierrors.IsNotFound(err) {
		klog.ErrorS(err, "A pod was not started.", "pod", klog.KObj(pod))
	}
}

// end does what a kubelet does after the containers of a deleted pod have ended, and what the garbage
// collector does before it: nothing belongs to a pod.
func (s *standIns) end(pod *v1.Pod) {
	pods := s.client.CoreV1().Pods(pod.Namespace)
	waits := slices.IndexFunc(pod.Finalizers, func(finalizer string) bool {
		return finalizer == metav1.FinalizerDeleteDependents || finalizer == metav1.FinalizerOrphanDependents
	})
	options := metav1.NewPreconditionDeleteOptions(string(pod.UID))
	options.GracePeriodSeconds = new(int64)
	err := pods.Delete(context.Background(), pod.Name, *options)
	if err == nil && waits >= 0 {
		patch := fmt.Appendf(nil, `[{"op": "test", "path": "/metadata/uid", "value": %q},
			{"op": "remove", "path": "/metadata/finalizers/%d"}]`, pod.UID, waits)
		_, err = pods.Patch(context.Background(), pod.Name, types.JSONPatchType, patch,
			metav1.PatchOptions{})
	}
	if err != nil && !apierrors.IsNotFound(err) && !apierrors.IsConflict(err) {
		klog.ErrorS(err, "A pod was not ended.", "pod", klog.KObj(pod))
	}
}

func statusOf(pod *v1.Pod) v1.PodStatus {
	phase, ready := v1.PodRunning, v1.ConditionTrue
	if pod.Spec.RestartPolicy != v1.RestartPolicyAlways {
		phase, ready = v1.PodSucceeded, v1.ConditionFalse
	}
	// Every address in 127.0.0.0/8 is this machine, so that programs can answer for pods.
	hash := fnv.New32a()
	_, _ = hash.Write([]byte(pod.UID))
	sum := hash.Sum(nil)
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

// run makes volumes, as external-provisioner does: never two volumes for one claim at once, and
// without another look at the claim once it has begun.
func (s *standIns) run(ctx context.Context) {
	s.factory.WaitForCacheSyncWithContext(ctx)
	var group wait.Group
	for range volumesAtOnce {
		group.Start(func() {
			for s.next(ctx) {
			}
		})
	}
	<-ctx.Done()
	s.claims.ShutDown()
	group.Wait()
}

func (s *standIns) next(ctx context.Context) bool {
	claim, ended := s.claims.Get()
	if ended {
		return false
	}
	defer s.claims.Done(claim)
	if err := s.provision(ctx, claim); err != nil {
		klog.ErrorS(err, "No volume was made.", "claim", claim)
		s.claims.AddAfter(claim, retryAfter)
	}
	return true
}

// provision makes a volume for the claim if it is its turn.
func (s *standIns) provision(ctx context.Context, name cache.ObjectName) error {
	claims := s.client.CoreV1().PersistentVolumeClaims(name.Namespace)
	claim, err := claims.Get(ctx, name.Name, metav1.GetOptions{})
	if apierrors.IsNotFound(err) {
		return nil
	}
	if err != nil {
		return err
	}
	// The binder writes down who has to make the volume once that is known to be needed.
	if claim.Spec.VolumeName != "" || claim.Annotations[volume.AnnStorageProvisioner] != provisioner {
		return nil
	}
	class, err := s.client.StorageV1().StorageClasses().Get(
		ctx, *claim.Spec.StorageClassName, metav1.GetOptions{})
	if err != nil {
		return err
	}
	selected := claim.Annotations[volume.AnnSelectedNode]
	late := *class.VolumeBindingMode == storagev1.VolumeBindingWaitForFirstConsumer
	if late && selected == "" {
		return nil
	}
	domain, err := s.domain(ctx, class, selected)
	if err != nil {
		return err
	}
	if delay := class.Parameters[parameterDelay]; delay != "" {
		patience, err := time.ParseDuration(delay)
		if err != nil {
			return err
		}
		time.Sleep(patience)
	}
	refused := strings.Split(class.Parameters[parameterRefuses], ",")
	if domain != "" && slices.Contains(refused, domain) {
		delete(claim.Annotations, volume.AnnSelectedNode)
		_, err = claims.Update(ctx, claim, metav1.UpdateOptions{})
		return err
	}
	made, err := newVolume(claim, class, domain)
	if err != nil {
		return err
	}
	_, err = s.client.CoreV1().PersistentVolumes().Create(ctx, made, metav1.CreateOptions{})
	if apierrors.IsAlreadyExists(err) {
		return nil
	}
	return err
}

// domain is the part of the cluster that reaches a volume made for the node; empty for all of it.
func (s *standIns) domain(
	ctx context.Context, class *storagev1.StorageClass, node string,
) (string, error) {
	key := class.Parameters[parameterTopology]
	if key == "" || node == "" {
		return "", nil
	}
	object, err := s.client.CoreV1().Nodes().Get(ctx, node, metav1.GetOptions{})
	if err != nil {
		return "", err
	}
	domain, found := object.Labels[key]
	if !found {
		return "", fmt.Errorf("node %s has no label %s", node, key)
	}
	return domain, nil
}

func newVolume(
	claim *v1.PersistentVolumeClaim, class *storagev1.StorageClass, domain string,
) (*v1.PersistentVolume, error) {
	owner, err := reference.GetReference(legacyscheme.Scheme, claim)
	if err != nil {
		return nil, err
	}
	made := &v1.PersistentVolume{
		ObjectMeta: metav1.ObjectMeta{
			Name:        "pvc-" + string(claim.UID),
			Annotations: map[string]string{volume.AnnDynamicallyProvisioned: provisioner},
		},
		Spec: v1.PersistentVolumeSpec{
			AccessModes:                   claim.Spec.AccessModes,
			Capacity:                      v1.ResourceList{v1.ResourceStorage: claim.Spec.Resources.Requests[v1.ResourceStorage]},
			ClaimRef:                      owner,
			PersistentVolumeReclaimPolicy: *class.ReclaimPolicy,
			StorageClassName:              class.Name,
			VolumeMode:                    claim.Spec.VolumeMode,
			PersistentVolumeSource: v1.PersistentVolumeSource{
				CSI: &v1.CSIPersistentVolumeSource{Driver: provisioner, VolumeHandle: string(claim.UID)},
			},
		},
	}
	if domain != "" {
		made.Spec.NodeAffinity = &v1.VolumeNodeAffinity{Required: &v1.NodeSelector{
			NodeSelectorTerms: []v1.NodeSelectorTerm{{
				MatchExpressions: []v1.NodeSelectorRequirement{{
					Key:      class.Parameters[parameterTopology],
					Operator: v1.NodeSelectorOpIn,
					Values:   []string{domain},
				}},
			}},
		}}
	}
	return made, nil
}

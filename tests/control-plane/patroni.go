package main

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/spf13/cobra"
	v1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/kubernetes"
	"k8s.io/klog/v2"
)

const (
	// Where the operator of Zalando asks Patroni about a pod.
	patroniPort         = "8008"
	patroniHeadersLimit = 10 * time.Second
	// How often Patroni looks whether there is a leader.
	patroniPeriod       = 500 * time.Millisecond
	patroniSelector     = "application=spilo"
	patroniClusterLabel = "cluster-name"
	patroniRoleLabel    = "spilo-role"
	patroniLeader       = "master"
	patroniReplica      = "replica"
)

// patroni does what the Patroni of each pod does: it elects a leader, writes the roles onto the pods,
// and answers the operator, which waits for the roles.
type patroni struct {
	client kubernetes.Interface
	// An election in the middle of a switchover would see no leader, and make a second one.
	leaderLock sync.Mutex
}

func newPatroniCommand() *cobra.Command {
	var kubeconfig string
	command := &cobra.Command{
		Use:  "patroni",
		Args: cobra.NoArgs,
		RunE: func(command *cobra.Command, _ []string) error {
			_, client, err := connect(kubeconfig)
			if err != nil {
				return err
			}
			p := &patroni{client: client}
			go wait.UntilWithContext(command.Context(), p.elect, patroniPeriod)
			server := &http.Server{
				Addr:              ":" + patroniPort,
				Handler:           http.HandlerFunc(p.answer),
				ReadHeaderTimeout: patroniHeadersLimit,
			}
			return server.ListenAndServe()
		},
	}
	command.Flags().StringVar(&kubeconfig, "kubeconfig", "", "how to reach kube-apiserver")
	return command
}

// members are the running pods of a cluster, or of all clusters, in the order of their names.
func (p *patroni) members(ctx context.Context, namespace, selector string) ([]v1.Pod, error) {
	pods, err := p.client.CoreV1().Pods(namespace).List(
		ctx, metav1.ListOptions{LabelSelector: selector})
	if err != nil {
		return nil, err
	}
	running := slices.DeleteFunc(pods.Items, func(pod v1.Pod) bool {
		return pod.Status.Phase != v1.PodRunning || pod.DeletionTimestamp != nil
	})
	slices.SortFunc(running, func(a, b v1.Pod) int { return cmp.Compare(a.Name, b.Name) })
	return running, nil
}

// elect gives each cluster without a leader a new one, and all others the role of a replica.
func (p *patroni) elect(ctx context.Context) {
	p.leaderLock.Lock()
	defer p.leaderLock.Unlock()
	members, err := p.members(ctx, metav1.NamespaceAll, patroniSelector)
	if err != nil {
		klog.ErrorS(err, "No leader was elected.")
		return
	}
	isLed := map[types.NamespacedName]bool{}
	cluster := func(pod *v1.Pod) types.NamespacedName {
		return types.NamespacedName{Namespace: pod.Namespace, Name: pod.Labels[patroniClusterLabel]}
	}
	for index := range members {
		if members[index].Labels[patroniRoleLabel] == patroniLeader {
			isLed[cluster(&members[index])] = true
		}
	}
	for index := range members {
		pod := &members[index]
		role := pod.Labels[patroniRoleLabel]
		switch {
		case !isLed[cluster(pod)]:
			isLed[cluster(pod)] = true
			p.setRole(ctx, pod.Namespace, pod.Name, patroniLeader)
		case role == "":
			p.setRole(ctx, pod.Namespace, pod.Name, patroniReplica)
		}
	}
}

func (p *patroni) setRole(ctx context.Context, namespace, name, role string) {
	patch := fmt.Appendf(nil, `{"metadata": {"labels": {%q: %q}}}`, patroniRoleLabel, role)
	_, err := p.client.CoreV1().Pods(namespace).Patch(
		ctx, name, types.MergePatchType, patch, metav1.PatchOptions{})
	if err != nil {
		klog.ErrorS(err, "A pod did not get its role.", "pod", klog.KRef(namespace, name))
	}
}

// reportPositions changes the pod of a new leader for ten seconds, as Patroni does while the database
// takes writes. The operator waits for a change, but drops those that come before it has the answer.
func (p *patroni) reportPositions(ctx context.Context, namespace, name string) {
	const status = `{"metadata": {"annotations": {"status": "{\"xlog_location\": %d}"}}}`
	for position := range 10 * time.Second / patroniPeriod {
		time.Sleep(patroniPeriod)
		_, err := p.client.CoreV1().Pods(namespace).Patch(
			ctx, name, types.MergePatchType, fmt.Appendf(nil, status, position), metav1.PatchOptions{})
		if err != nil {
			klog.ErrorS(err, "A leader did not report its position.", "pod", klog.KRef(namespace, name))
		}
	}
}

func (p *patroni) answer(writer http.ResponseWriter, request *http.Request) {
	address := request.Context().Value(http.LocalAddrContextKey).(net.Addr)
	answer, err := p.answerTo(request, address)
	if err != nil {
		http.Error(writer, err.Error(), http.StatusInternalServerError)
		return
	}
	_ = json.NewEncoder(writer).Encode(answer)
}

func (p *patroni) answerTo(request *http.Request, address net.Addr) (any, error) {
	ctx := request.Context()
	pod, err := podAt(ctx, p.client, patroniSelector, address)
	if err != nil {
		return nil, err
	}
	switch request.URL.Path {
	case "/config":
		// The operator takes a configuration without parameters for one of a cluster that starts.
		parameters := map[string]any{"parameters": map[string]any{"max_connections": "100"}}
		return map[string]any{"loop_wait": 1, "postgresql": parameters}, nil
	case "/cluster":
		selector := patroniClusterLabel + "=" + pod.Labels[patroniClusterLabel]
		pods, err := p.members(ctx, pod.Namespace, patroniSelector+","+selector)
		members := make([]map[string]any, 0, len(pods))
		for index := range pods {
			role, state := "replica", "streaming"
			if pods[index].Labels[patroniRoleLabel] == patroniLeader {
				role, state = "leader", "running"
			}
			members = append(members, map[string]any{
				"name": pods[index].Name, "role": role, "state": state, "timeline": 1, "lag": 0,
			})
		}
		return map[string]any{"members": members}, err
	case "/switchover":
		var wanted struct{ Leader, Member string }
		if err := json.NewDecoder(request.Body).Decode(&wanted); err != nil {
			return nil, err
		}
		p.leaderLock.Lock()
		defer p.leaderLock.Unlock()
		p.setRole(ctx, pod.Namespace, wanted.Leader, patroniReplica)
		p.setRole(ctx, pod.Namespace, wanted.Member, patroniLeader)
		go p.reportPositions(context.WithoutCancel(ctx), pod.Namespace, wanted.Member)
		return map[string]any{}, nil
	default:
		return map[string]any{"state": "running", "role": pod.Labels[patroniRoleLabel]}, nil
	}
}

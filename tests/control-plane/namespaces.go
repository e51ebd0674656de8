package main

import (
	"context"

	v1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	quota "k8s.io/apiserver/pkg/quota/v1"
	"k8s.io/apiserver/pkg/quota/v1/generic"
	"k8s.io/client-go/informers"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/metadata"
	"k8s.io/client-go/rest"
	"k8s.io/kubernetes/pkg/controller"
	"k8s.io/kubernetes/pkg/controller/namespace"
	"k8s.io/kubernetes/pkg/controller/resourcequota"
	"k8s.io/kubernetes/pkg/quota/v1/evaluator/core"
	quotainstall "k8s.io/kubernetes/pkg/quota/v1/install"
	"k8s.io/utils/clock"
)

// newNamespaceControllers returns the loops of the controllers that empty deleted namespaces, and that
// count pods for quotas.
func newNamespaceControllers(
	ctx context.Context, config *rest.Config, client kubernetes.Interface,
	factory informers.SharedInformerFactory,
) ([]func(context.Context), error) {
	metadataClient, err := metadata.NewForConfig(config)
	if err != nil {
		return nil, err
	}
	namespaces := namespace.NewNamespaceController(ctx, client, metadataClient,
		client.Discovery().ServerPreferredNamespacedResources, factory.Core().V1().Namespaces(),
		0, v1.FinalizerKubernetes)

	pods := core.NewPodEvaluator(generic.ListerFuncForResourceFunc(factory.ForResource), clock.RealClock{})
	started := make(chan struct{})
	quotas, err := resourcequota.NewController(ctx, &resourcequota.ControllerOptions{
		QuotaClient:               client.CoreV1(),
		ResourceQuotaInformer:     factory.Core().V1().ResourceQuotas(),
		ResyncPeriod:              controller.StaticResyncPeriodFunc(syncPeriod),
		Registry:                  generic.NewRegistry([]quota.Evaluator{pods}),
		DiscoveryFunc:             onlyPods,
		IgnoredResourcesFunc:      quotainstall.DefaultIgnoredResources,
		InformersStarted:          started,
		InformerFactory:           factory,
		ReplenishmentResyncPeriod: controller.NoResyncPeriodFunc,
		UpdateFilter:              quotainstall.DefaultUpdateFilter(),
	})
	return []func(context.Context){
		func(ctx context.Context) { namespaces.Run(ctx, workers) },
		func(ctx context.Context) {
			close(started)
			quotas.Run(ctx, workers)
		},
	}, err
}

func onlyPods() ([]*metav1.APIResourceList, error) {
	pods := metav1.APIResource{
		Name: "pods", Namespaced: true, Verbs: []string{"create", "list", "watch", "delete"},
	}
	return []*metav1.APIResourceList{{GroupVersion: "v1", APIResources: []metav1.APIResource{pods}}}, nil
}

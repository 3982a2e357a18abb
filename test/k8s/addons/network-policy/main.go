// Command network-policy runs kube-router's NetworkPolicy controller for all nodes of the test cluster.
//
// kube-router expects one process and one firewall on each node. The test cluster's nodes share a
// network namespace, so this program presents every pod to the controller as a pod of one node.
// The controller itself is unchanged.
package main

import (
	"context"
	"flag"
	"log"
	"sync"

	"github.com/cloudnativelabs/kube-router/v2/pkg/controllers/netpol"
	"github.com/cloudnativelabs/kube-router/v2/pkg/healthcheck"
	"github.com/cloudnativelabs/kube-router/v2/pkg/options"
	"github.com/cloudnativelabs/kube-router/v2/pkg/svcip"
	"github.com/cloudnativelabs/kube-router/v2/pkg/utils"
	"github.com/vishvananda/netns"
	v1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/informers"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/tools/cache"
	"k8s.io/client-go/tools/clientcmd"
)

// watched implements netpol.Informers.
type watched struct{ pods, namespaces, policies cache.SharedIndexInformer }

func (w watched) Pods() cache.SharedIndexInformer            { return w.pods }
func (w watched) Namespaces() cache.SharedIndexInformer      { return w.namespaces }
func (w watched) NetworkPolicies() cache.SharedIndexInformer { return w.policies }

func main() {
	kubeconfig := flag.String("kubeconfig", "", "credentials for the API server")
	server := flag.String("server", "", "URL of the API server, as seen from the nodes")
	network := flag.String("network", "", "name of the nodes' network namespace")
	services := flag.String("services", "", "address range of the Services")
	flag.Parse()

	// The controller rewrites the firewall of its network namespace, which must never be the machine's.
	if !must(netns.Get()).Equal(must(netns.GetFromName(*network))) {
		log.Fatalf("not in the network namespace %s: start this program with `ip netns exec %[1]s`", *network)
	}

	client := kubernetes.NewForConfigOrDie(must(clientcmd.BuildConfigFromFlags(*server, *kubeconfig)))
	node := must(client.CoreV1().Nodes().List(context.Background(), metav1.ListOptions{})).Items[0]
	nodeIP := must(utils.NewRemoteKRNode(&node)).GetPrimaryNodeIP().String()
	factory := informers.NewSharedInformerFactoryWithOptions(client, 0, informers.WithTransform(func(object any) (any, error) {
		if pod, ok := object.(*v1.Pod); ok && pod.Status.HostIP != "" {
			pod.Status.HostIP = nodeIP
		}
		return object, nil
	}))
	objects := watched{
		pods:       factory.Core().V1().Pods().Informer(),
		namespaces: factory.Core().V1().Namespaces().Informer(),
		policies:   factory.Networking().V1().NetworkPolicies().Informer(),
	}
	never := make(chan struct{})
	factory.Start(never)
	factory.WaitForCacheSync(never)

	config := options.NewKubeRouterConfig()
	config.EnableIPv4 = true
	config.HostnameOverride = node.Name
	ranges := must(svcip.NewValidator(svcip.Config{ClusterIPCIDRs: []string{*services}, EnableIPv4: true}))
	iptables, ipsets, err := netpol.NewIPTablesHandlers(config)
	if err != nil {
		log.Fatal(err)
	}
	controller := must(netpol.NewNetworkPolicyController(client, config, objects, &sync.Mutex{}, nil, iptables, ipsets, ranges, nil))

	// The controller blocks until its heartbeat is received.
	heartbeats := make(chan *healthcheck.ControllerHeartbeat)
	go func() {
		for range heartbeats {
		}
	}()
	var running sync.WaitGroup
	running.Add(1)
	controller.Run(heartbeats, never, &running)
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

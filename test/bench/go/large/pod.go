package main

import (
	"fmt"
	"math/rand"
	"strings"
	"sync"
)

// Building a pod for each request would take more CPU time than the server needs to store it.
const distinctPods = 256

var pods = sync.OnceValue(func() []string {
	random := rand.New(rand.NewSource(1))
	values := make([]string, distinctPods)
	for i := range values {
		values[i] = buildPod(random, *valueBytes)
	}
	return values
})

// buildPod imitates a stored pod, which grows by containers. Each has a spec, a status and an entry in the managed fields,
// so that the same names recur between digests and IDs.
func buildPod(random *rand.Rand, bytes int) string {
	var pod strings.Builder
	fmt.Fprintf(&pod, "k8s\x00 v1 Pod uid %s node worker-%d ", hex(random, 16), random.Intn(5000))
	for pod.Len() < bytes {
		name := "app-" + hex(random, 3)
		image := fmt.Sprintf("registry.example/team-%d/%s@sha256:%s", random.Intn(20), name, hex(random, 32))
		variables := make([]string, 4+random.Intn(12))
		fmt.Fprintf(&pod, "%s %s /var/run/secrets/kubernetes.io/serviceaccount /dev/termination-log IfNotPresent ", name, image)
		for i := range variables {
			variables[i] = "SETTING_" + strings.ToUpper(hex(random, 4))
			fmt.Fprintf(&pod, "%s http://service-%d.default.svc:%d ", variables[i], random.Intn(500), 1024+random.Intn(9000))
		}
		fmt.Fprintf(&pod, `"k:{\"name\":\"%s\"}":{".":{},"f:image":{},"f:imagePullPolicy":{},"f:resources":{},"f:env":{`, name)
		for _, variable := range variables {
			fmt.Fprintf(&pod, `"k:{\"name\":\"%s\"}":{".":{},"f:name":{},"f:value":{}},`, variable)
		}
		fmt.Fprintf(&pod, "}} %s Running %s containerd://%s ", name, image, hex(random, 32))
	}
	return pod.String()[:bytes]
}

func hex(random *rand.Rand, bytes int) string {
	raw := make([]byte, bytes)
	random.Read(raw)
	return fmt.Sprintf("%x", raw)
}

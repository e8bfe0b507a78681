// Command fluxssa applies objects with Flux's ssa package, as kustomize-controller does.
//
// It loads the objects, prints "ready", and waits for a line of input. It then applies them and prints "done".
// It exits at the end of its input, so that the benchmark can read its CPU time and its socket counters first.
package main

import (
	"bufio"
	"context"
	"flag"
	"fmt"
	"io"
	"log"
	"os"
	"slices"

	"github.com/fluxcd/pkg/ssa"
	"github.com/fluxcd/pkg/ssa/utils"
	"golang.org/x/sync/errgroup"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/tools/clientcmd"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

func main() {
	kubeconfig := flag.String("kubeconfig", "", "the kubeconfig, which names the ServiceAccount to impersonate")
	manifests := flag.String("manifests", "", "the file with the objects")
	workers := flag.Int("workers", 16, "the number of concurrent requests")
	calls := flag.Int("calls", 1, "the number of concurrent ApplyAll calls, which divide the objects and the workers")
	flag.Parse()
	if err := run(*kubeconfig, *manifests, *workers, *calls); err != nil {
		log.Fatal(err)
	}
}

func run(kubeconfig, manifests string, workers, calls int) error {
	config, err := clientcmd.BuildConfigFromFlags("", kubeconfig)
	if err != nil {
		return err
	}
	config.QPS = -1 // no client-side rate limit
	cluster, err := client.New(config, client.Options{})
	if err != nil {
		return err
	}
	// Discovery and the TLS handshake are not measured: a controller has done both long before.
	if _, err := cluster.RESTMapper().RESTMapping(schema.GroupKind{Kind: "ConfigMap"}, "v1"); err != nil {
		return err
	}
	file, err := os.Open(manifests)
	if err != nil {
		return err
	}
	defer file.Close()
	objects, err := utils.ReadObjects(file)
	if err != nil {
		return err
	}
	// Only waiting for health needs a status poller.
	manager := ssa.NewResourceManager(cluster, nil, ssa.Owner{Field: "kustomize-controller", Group: "kustomize.toolkit.fluxcd.io"})
	manager.SetConcurrency(workers / calls)
	manager.SetOwnerLabels(objects, "bench", "flux-system")

	input := bufio.NewReader(os.Stdin)
	fmt.Println("ready")
	if _, err := input.ReadString('\n'); err != nil {
		return err
	}
	// ApplyAll sends its reads and dry runs concurrently, but its applies one after another.
	group, ctx := errgroup.WithContext(context.Background())
	for part := range slices.Chunk(objects, (len(objects)+calls-1)/calls) {
		group.Go(func() error {
			_, err := manager.ApplyAll(ctx, part, ssa.DefaultApplyOptions())
			return err
		})
	}
	if err := group.Wait(); err != nil {
		return err
	}
	fmt.Println("done")
	_, err = io.Copy(io.Discard, input)
	return err
}

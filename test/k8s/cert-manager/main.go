// Runs cert-manager's admission webhook and its controllers for the CA and self-signed issuers, in one process.
// The published module has no main package.
package main

import (
	"context"
	"flag"
	"log"
	"os"
	"time"

	"github.com/cert-manager/cert-manager/internal/webhook"
	"github.com/cert-manager/cert-manager/pkg/controller"
	_ "github.com/cert-manager/cert-manager/pkg/controller/certificaterequests/approver"
	_ "github.com/cert-manager/cert-manager/pkg/controller/certificaterequests/ca"
	_ "github.com/cert-manager/cert-manager/pkg/controller/certificaterequests/selfsigned"
	_ "github.com/cert-manager/cert-manager/pkg/controller/certificates/issuing"
	_ "github.com/cert-manager/cert-manager/pkg/controller/certificates/keymanager"
	_ "github.com/cert-manager/cert-manager/pkg/controller/certificates/readiness"
	_ "github.com/cert-manager/cert-manager/pkg/controller/certificates/requestmanager"
	_ "github.com/cert-manager/cert-manager/pkg/controller/certificates/revisionmanager"
	_ "github.com/cert-manager/cert-manager/pkg/controller/certificates/trigger"
	_ "github.com/cert-manager/cert-manager/pkg/controller/clusterissuers"
	_ "github.com/cert-manager/cert-manager/pkg/controller/issuers"
	_ "github.com/cert-manager/cert-manager/pkg/issuer/ca"
	_ "github.com/cert-manager/cert-manager/pkg/issuer/selfsigned"
	"github.com/cert-manager/cert-manager/pkg/logs"
	"github.com/cert-manager/cert-manager/pkg/webhook/admission"
	"github.com/cert-manager/cert-manager/pkg/webhook/options"
	runtimelog "sigs.k8s.io/controller-runtime/pkg/log"
	runtimewebhook "sigs.k8s.io/controller-runtime/pkg/webhook"
)

// The libraries define --kubeconfig in the default set.
var flags = flag.NewFlagSet("cert-manager", flag.ExitOnError)

var (
	kubeconfig = flags.String("kubeconfig", "", "the cluster's kubeconfig file")
	port       = flags.Int("secure-port", 0, "the webhook's port")
	certFile   = flags.String("tls-cert-file", "", "the webhook's certificate")
	keyFile    = flags.String("tls-private-key-file", "", "the webhook's key")
	ownerRef   = flags.Bool("enable-certificate-owner-ref", false, "make each Certificate the owner of its Secret")
)

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

// runWebhook serves cert-manager's handlers on loopback. cert-manager's own server always listens on all interfaces.
func runWebhook(ctx context.Context) error {
	config := must(options.NewWebhookConfiguration())
	config.KubeConfig = *kubeconfig
	handlers := must(webhook.NewCertManagerWebhookServer(logs.Log, *config))
	// The server joins the directory and each name, and both files have absolute paths.
	server := runtimewebhook.NewServer(runtimewebhook.Options{
		Host: "127.0.0.1", Port: *port, CertDir: "/", CertName: *certFile, KeyName: *keyFile,
	})
	server.Register("/mutate", admission.NewCustomMutationWebhook(handlers.MutationWebhook))
	server.Register("/validate", admission.NewCustomValidationWebhook(handlers.ResourceScheme, handlers.ValidationWebhook))
	return server.Start(ctx)
}

// startControllers uses the defaults of cert-manager's own program.
func startControllers(ctx context.Context) {
	var settings controller.ContextOptions
	settings.Kubeconfig, settings.ClusterResourceNamespace = *kubeconfig, "cert-manager"
	settings.KubernetesAPIQPS, settings.KubernetesAPIBurst = 20, 50
	settings.EnableOwnerRef = *ownerRef
	settings.CopiedAnnotationPrefixes = []string{"*", "-kubectl.kubernetes.io/", "-fluxcd.io/", "-argocd.argoproj.io/"}
	settings.CertificateRequestMinimumBackoffDuration = time.Hour
	settings.CertificateRequestMaximumBackoffDuration = 32 * time.Hour
	factory := must(controller.NewContextFactory(ctx, settings))
	for name, create := range controller.Known() {
		each := must(create(factory))
		go func() { log.Fatal(name, ": ", each.Run(5, ctx)) }()
	}
	shared := must(factory.Build())
	shared.SharedInformerFactory.Start(ctx.Done())
	shared.KubeSharedInformerFactory.Start(ctx.Done())
}

func main() {
	_ = flags.Parse(os.Args[1:]) // exits on an error
	runtimelog.SetLogger(logs.Log)
	ctx := logs.NewContext(context.Background(), logs.Log)
	startControllers(ctx)
	log.Fatal(runWebhook(ctx))
}

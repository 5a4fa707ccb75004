package example

import (
	"context"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/rest"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/envtest"
	"sigs.k8s.io/controller-runtime/pkg/metrics/server"
)

// startControlPlane runs the binaries in KUBEBUILDER_ASSETS until the test ends.
func startControlPlane(t *testing.T) (*envtest.Environment, *rest.Config) {
	t.Helper()
	// An explicit false overrides USE_EXISTING_CLUSTER, which would select your own cluster.
	environment := &envtest.Environment{UseExistingCluster: new(bool)}
	config, err := environment.Start()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := environment.Stop(); err != nil {
			t.Error(err)
		}
	})
	return environment, config
}

// startController runs the controller as main() would. It stops before the control plane does.
func startController(t *testing.T, config *rest.Config) {
	t.Helper()
	manager, err := ctrl.NewManager(config, ctrl.Options{Metrics: server.Options{BindAddress: "0"}})
	if err != nil {
		t.Fatal(err)
	}
	if err := (&Isolation{manager.GetClient()}).SetupWithManager(manager); err != nil {
		t.Fatal(err)
	}
	ctx, stop := context.WithCancel(context.Background())
	ended := make(chan error)
	go func() { ended <- manager.Start(ctx) }()
	t.Cleanup(func() {
		stop()
		if err := <-ended; err != nil {
			t.Error(err)
		}
	})
}

func TestIsolation(t *testing.T) {
	environment, config := startControlPlane(t)
	startController(t, config)
	admin, err := client.New(config, client.Options{})
	if err != nil {
		t.Fatal(err)
	}
	namespace := &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: "shop", Labels: map[string]string{"isolated": "true"}}}
	if err := admin.Create(t.Context(), namespace); err != nil {
		t.Fatal(err)
	}
	policy := &networkingv1.NetworkPolicy{}
	until := func(what string, isSo func(error) bool) {
		t.Helper()
		key := client.ObjectKey{Namespace: "shop", Name: "isolated"}
		err := wait.PollUntilContextTimeout(t.Context(), 20*time.Millisecond, 10*time.Second, true,
			func(ctx context.Context) (bool, error) { return isSo(admin.Get(ctx, key, policy)), nil })
		if err != nil {
			t.Fatalf("the policy %s: %v", what, err)
		}
	}

	until("is not made", func(err error) bool { return err == nil })

	first := policy.UID
	if err := admin.Delete(t.Context(), policy); err != nil {
		t.Fatal(err)
	}
	until("does not come back", func(err error) bool { return err == nil && policy.UID != first })

	namespace.Labels = nil
	if err := admin.Update(t.Context(), namespace); err != nil {
		t.Fatal(err)
	}
	until("does not go", apierrors.IsNotFound)

	// RBAC denies a user without a role, as on a real cluster.
	alice, err := environment.AddUser(envtest.User{Name: "alice"}, nil)
	if err != nil {
		t.Fatal(err)
	}
	hers, err := client.New(alice.Config(), client.Options{})
	if err != nil {
		t.Fatal(err)
	}
	if err := hers.List(t.Context(), &networkingv1.NetworkPolicyList{}); !apierrors.IsForbidden(err) {
		t.Errorf("alice may list policies: %v", err)
	}
}

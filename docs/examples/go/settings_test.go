package example

import (
	"testing"

	"k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/dynamic"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

func TestServerSideApply(t *testing.T) {
	client, err := dynamic.NewForConfig(startCluster(t))
	if err != nil {
		t.Fatal(err)
	}
	configMaps := client.Resource(schema.GroupVersionResource{Version: "v1", Resource: "configmaps"}).Namespace("default")
	settings := &unstructured.Unstructured{Object: map[string]any{
		"apiVersion": "v1",
		"kind":       "ConfigMap",
		"metadata":   map[string]any{"name": "settings"},
		"data":       map[string]any{"colour": "green"},
	}}
	applied, err := configMaps.Apply(t.Context(), "settings", settings, metav1.ApplyOptions{FieldManager: "test"})
	if err != nil {
		t.Fatal(err)
	}
	if owners := applied.GetManagedFields(); len(owners) != 1 || owners[0].Manager != "test" {
		t.Errorf("owned by %v", owners)
	}
}

// A create that times out may have succeeded, so a retry must expect AlreadyExists.
func TestLostResponse(t *testing.T) {
	config := startCluster(t)
	configMaps := dynamic.NewForConfigOrDie(config).
		Resource(schema.GroupVersionResource{Version: "v1", Resource: "configmaps"}).Namespace("default")
	create := func() error {
		settings := &unstructured.Unstructured{Object: map[string]any{
			"apiVersion": "v1", "kind": "ConfigMap", "metadata": map[string]any{"name": "settings"},
		}}
		_, err := configMaps.Create(t.Context(), settings, metav1.CreateOptions{})
		return err
	}

	control(t, config, "faults", `{"match": {"verb": "create"}, "times": 1, "action": {"type": "lost-response"}}`)
	if err := create(); !errors.IsTimeout(err) {
		t.Fatalf("first attempt: %v", err)
	}
	control(t, config, "settled", "{}") // With a controller, this waits until it has finished.
	if err := create(); !errors.IsAlreadyExists(err) {
		t.Fatalf("retry: %v", err)
	}

	control(t, config, "reset", "{}") // Tests that share a server call this between them.
	if err := create(); err != nil {
		t.Fatalf("after the reset: %v", err)
	}
}

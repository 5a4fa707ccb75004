package example

import (
	"encoding/json"
	"errors"
	"os"
	"os/exec"
	"testing"

	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"
)

// startCluster runs a Kubernetes API server for a test. The server exits when its standard input
// closes, either after the test or when this process exits. Copy this function into your tests.
func startCluster(t testing.TB) *rest.Config {
	t.Helper()
	server := exec.Command("frontdesk", "serve", "--in-memory", "--secure-port=0",
		"--ready-format=json", "--exit-with-stdin", "--enable-test-controls", "--data-dir="+t.TempDir())
	server.Stderr = os.Stderr
	input, noInput := server.StdinPipe()
	output, noOutput := server.StdoutPipe()
	if err := errors.Join(noInput, noOutput, server.Start()); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = input.Close(); _ = server.Wait() })
	var ready struct{ Kubeconfig string }
	if err := json.NewDecoder(output).Decode(&ready); err != nil {
		t.Fatal("frontdesk did not start: ", err)
	}
	config, err := clientcmd.BuildConfigFromFlags("", ready.Kubeconfig)
	if err != nil {
		t.Fatal(err)
	}
	config.QPS = -1 // Disable the default client-side limit of five requests per second.
	return config
}

// control posts a JSON body to one of the server's test controls, such as "reset" or "faults".
func control(t testing.TB, config *rest.Config, route, body string) []byte {
	t.Helper()
	client, err := rest.UnversionedRESTClientFor(dynamic.ConfigFor(config))
	if err != nil {
		t.Fatal(err)
	}
	result := client.Post().AbsPath("/test-controls/v1", route).Body([]byte(body)).Do(t.Context())
	if err := result.Error(); err != nil {
		t.Fatal(err)
	}
	response, _ := result.Raw()
	return response
}

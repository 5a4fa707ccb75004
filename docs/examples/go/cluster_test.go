package example

import (
	"encoding/json"
	"errors"
	"os"
	"os/exec"
	"testing"

	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"
)

// startCluster runs a Kubernetes API server for a test. The server exits when its standard input
// closes, either after the test or when this process exits. Copy this function into your tests.
func startCluster(t testing.TB) *rest.Config {
	t.Helper()
	server := exec.Command("frontdesk", "serve", "--in-memory", "--secure-port=0",
		"--ready-format=json", "--exit-with-stdin", "--data-dir="+t.TempDir())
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

// Package example contains a small controller-runtime controller and its envtest tests.
package example

import (
	"context"

	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller/controllerutil"
)

// Isolation maintains a NetworkPolicy in every namespace labeled isolated=true, so that its Pods
// accept traffic only from each other.
type Isolation struct{ client.Client }

func (i *Isolation) SetupWithManager(manager ctrl.Manager) error {
	return ctrl.NewControllerManagedBy(manager).
		For(&corev1.Namespace{}).
		Owns(&networkingv1.NetworkPolicy{}).
		Complete(i)
}

func (i *Isolation) Reconcile(ctx context.Context, request ctrl.Request) (ctrl.Result, error) {
	var namespace corev1.Namespace
	if err := i.Get(ctx, request.NamespacedName, &namespace); err != nil {
		return ctrl.Result{}, client.IgnoreNotFound(err)
	}
	// A terminating namespace rejects new objects, and its policy is deleted with it.
	if !namespace.DeletionTimestamp.IsZero() {
		return ctrl.Result{}, nil
	}
	policy := &networkingv1.NetworkPolicy{ObjectMeta: metav1.ObjectMeta{Namespace: namespace.Name, Name: "isolated"}}
	if namespace.Labels["isolated"] != "true" {
		return ctrl.Result{}, client.IgnoreNotFound(i.Delete(ctx, policy))
	}
	_, err := controllerutil.CreateOrUpdate(ctx, i.Client, policy, func() error {
		fromHere := networkingv1.NetworkPolicyPeer{PodSelector: &metav1.LabelSelector{}}
		policy.Spec.Ingress = []networkingv1.NetworkPolicyIngressRule{{From: []networkingv1.NetworkPolicyPeer{fromHere}}}
		policy.Spec.PolicyTypes = []networkingv1.PolicyType{networkingv1.PolicyTypeIngress}
		return controllerutil.SetControllerReference(&namespace, policy, i.Scheme())
	})
	return ctrl.Result{}, err
}

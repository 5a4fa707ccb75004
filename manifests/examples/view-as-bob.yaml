# Constrained impersonation: lets its subjects read Pods and ConfigMaps as the user bob. To allow
# `kubectl auth can-i` and `whoami` too, grant `impersonate-on:user-info:create` on the self-review
# resources. Groups are a separate resource, `groups`.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: { name: view-as-bob }
rules:
  - apiGroups: [authentication.k8s.io] # The identity. Without resourceNames, any user matches.
    resources: [users]
    resourceNames: [bob]
    verbs: ['impersonate:user-info']
  - apiGroups: [''] # The allowed actions.
    resources: [pods, configmaps]
    verbs: ['impersonate-on:user-info:get', 'impersonate-on:user-info:list']
  - nonResourceURLs: [/api, /api/*, /apis, /apis/*, /openapi/*] # kubectl needs discovery.
    verbs: ['impersonate-on:user-info:get']

// The differences that remain in the controllers. known-differences.ts describes the fields.

export const controllerDifferences = [
  // frontdesk restores the UID in a token's annotation, so that no other account inherits the token.
  {
    input: /^controllers.*tokens: .*(remove|empty) its UID$/,
    real: /service-account\.uid = (undefined|"")$/,
    diverges: /service-account\.uid/,
  },
  // After a policy's last warning has gone, its `typeChecking` is empty instead of absent.
  {
    input: /^controllers.*policies: .*use a known field$/,
    real: /\.typeChecking = undefined$/,
    ours: /\.typeChecking\.expressionWarnings = undefined$/,
    diverges: /\.typeChecking/,
  },
  // The system components have the roles of 1.36 in earlier releases too.
  ...[
    { real: /:(expand-controller|persistent-volume-binder): \/services get$/ },
    { real: /::leader-locking-\S+ \/configmaps/ },
    {
      real: /:kube-scheduler: \S+\/resourceclaims /,
      ours: /:kube-scheduler: \S+\/resourceclaims /,
    },
    { ours: /:(kube-scheduler|resource-claim-controller): \S+\/resourceclaims\/binding / },
    { ours: /^\/system:controller:device-taint-eviction-controller: / },
    { ours: /:pvc-protection-controller: \/persistentvolumeclaims\/status update$/ },
    { ours: /^\/system:monitoring: \/(flagz|statusz) get$/ },
    { ours: /^\/system:node: events\.k8s\.io\/events / },
  ].map((lines) => ({ before: 36, input: /default roles/, ...lines })),
  {
    before: 36,
    input: /^diagnostic endpoints: \/(flagz|statusz) by a monitor/,
    real: /^code 403$/,
    ours: /^code 404$/,
  },
  // frontdesk grants itself access to kubelets.
  {
    input: /default roles: clusterrolebindings/,
    ours: /^\/system:kubelet-api-admin: .*-kubelet-client$/,
  },
];

// The differences that remain in audit events, in the format of known-differences.ts. Each is also
// in docs/reference/differences.md or docs/guides/monitor-a-server.md.
export const auditDifferences = [
  // objectRef has the UID of the stored object.
  { input: /^audit.*: (create|update)/, ours: /objectRef\.uid = "<uid>"/ },
  // Lists and discovery documents are not logged.
  { input: /^audit.*: (list|read discovery)/, real: /^\w+ responseObject |^discloses stored/ },
  // kube-apiserver's errors about a patch can quote the Secret, at any level.
  { input: /^audit.*: patch to a wrong type/, real: /^discloses stored/ },
  // omitManagedFields also applies to a patch.
  {
    input: /^audit.*: patch with managedFields/,
    ours: /requestObject \.metadata\.managedFields = undefined/,
  },
  // If several bindings allow a request, kube-apiserver names any of them.
  {
    input: /^audit.*: (create \S+\/selfsubject|read )/,
    real: /reason = "RBAC: allowed by ClusterRoleBinding \\"system:/,
    ours: /reason = "RBAC: allowed by ClusterRoleBinding \\"audited/,
  },
  // After one impersonation of system:masters, kube-apiserver tries the plain verb first.
  {
    since: 36,
    input: /^audit.*: (get|watch) without permission/,
    ours: /\.impersonationConstraint = "impersonate:user-info"$/,
  },
  // kube-apiserver logs only the code of an error about the response's format.
  {
    input: /^audit.*: get an (invalid Table|unsupported format)/,
    real: /responseStatus\.(message|details) = undefined/,
    ours: /responseStatus\.(status|reason) |responseObject logged/,
  },
  // kube-apiserver marks a watch as deprecated only when it ends.
  { input: /^audit.*: watch/, ours: /^ResponseStarted \.annotations\.k8s\.io\/deprecated/ },
  // kube-apiserver lists only the first validation that fails.
  {
    input: /^audit events with seeded admission: JSON patch/,
    real: /validation_failure = "\[\{[^}]+expressionIndex\\":1,[^}]+\}\]"/,
    ours: /validation_failure = "\[\{[^}]+expressionIndex\\":1,[^}]+\},\{[^}]+expressionIndex\\":2,/,
  },
  // Pod Security does not see a resize, which cannot violate a standard.
  { input: /^audit.*pods\/resize /, real: /enforce-policy/ },
  // The responses to these requests differ.
  {
    input: /^audit.*\/proxy /,
    real: /responseStatus\.(code|reason)/,
    ours: /responseStatus\.(code|reason)/,
  },
  {
    input: /^audit.*: apply \S+widgets\/scale/,
    when: /^code 500/,
    real: /^code 500|responseStatus/,
    ours: /^code 200|responseStatus\.code = 200/,
  },
];

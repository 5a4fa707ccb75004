// The differences that remain in the scripts. differential/rules/histories/known-differences.ts
// describes the fields.
const message = /^\.(message|details\.causes)/;
const owners = /^\.owners/;

export const scriptDifferences = [
  // Both servers reject these requests, with another code or message.
  {
    input: /^scripted.* (apply|strategic) /,
    when: /^code 500/,
    real: /^code 500/,
    ours: /^code 400|"BadRequest"/,
  },
  {
    input: /^scripted.*: binding/,
    when: /^code 500/,
    real: /^code|^\.message/,
    ours: /^code 422|^\.(message|details|reason)/,
  },
  { input: /^scripted.*("maxSurge":\[|"\$patch":\{)/, real: message, ours: message },
  {
    input: /^scripted.* merge \S+ \{"(kind":"Secret|apiVersion":"v2)/,
    real: message,
    ours: message,
  },
  {
    input: /^scripted/,
    when: /StorageError|componentstatus /,
    real: /^\.(message|details\.kind)/,
    ours: /Precondition failed: UID|componentstatuses|\/scale"/,
  },
  // A dry run of kube-apiserver echoes these fields.
  {
    input: /^scripted.* try .*"(selfLink|resourceVersion)"/,
    real: /^\.metadata\.(selfLink|resourceVersion) = "/,
  },
  // A dry run of a deletion that removes the last finalizer returns an empty object.
  {
    input: /^scripted.* try delete/,
    when: /^\.metadata = \{\}/,
    real: /^\./,
    ours: /^\.(kind|apiVersion|status = "Success"|details)/,
  },
  // An empty list does not clear managedFields.
  { input: /^scripted.* update .*"managedFields":\[\]/, real: owners, ours: owners },
  // kube-apiserver sets a map that an apply has emptied to null.
  {
    input: /^scripted ownership.* apply \S+=one .*:\{\}/,
    when: /^\.(free|struct|struct\.map) = (null|undefined)/,
    real: /^\.(free|struct|struct\.map) = /,
    ours: /^\.(free|struct)\.\S+ = undefined/,
  },
  // These are the results of unusual patches.
  { input: /^scripted.*"replace","value":"a\/c","path":""/, real: /^/, ours: /^(code 422|\.)/ },
  { input: /^scripted.* merge \S+ \{"apiVersion":null/, real: /^/, ours: /^code 200/ },
  {
    input: /^scripted.*Order\/finalizers":\[\],"finalizers":\["a\/d/,
    real: /finalizers/,
    ours: /finalizers/,
  },
  // frontdesk lacks these warnings.
  { input: /^scripted/, real: /^warning: .*(json patch unknown field|prefer a domain-qualified)/ },
  // kube-apiserver removes the manager of zero replicas when a PUT repeats them.
  {
    input: /^scripted.*built-in kind 0 \| (get|put) deployments/,
    real: /^written|^\.owners\.admin/,
    ours: /^written|^\.owners\.(admin|three)/,
  },
  // A budget that no controller has processed sets no Retry-After.
  { input: /^scripted.*: eviction.*"Running"/, real: /retryAfterSeconds = 10/ },
  // An eviction does not change the managers of the budget.
  { input: /^scripted.*: eviction.* get poddisruptionbudgets/, real: owners },
  // A body that is not stored gets no entry in managedFields.
  { input: /^scripted.* create \S+(token|reviews)/, real: owners, ours: /^\.owners = \{\}/ },
  // The fields that a subresource ignores get no owner.
  { input: /^scripted.* (pools\/a\/status|pods\/a\/(resize|eph))\S* \{"metadata/, real: owners },
];

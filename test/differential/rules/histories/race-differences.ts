// The differences that remain in the races. known-differences.ts describes the fields.

/** These writes can remove a terminating object's last finalizer. */
const removal = '^races.*: (finalize|replace|status-update) during';

export const raceDifferences = [
  // kube-apiserver wraps a UID conflict in a storage error.
  {
    input: /^races/,
    when: /StorageError/,
    real: /^Conflict.*Precondition failed: UID/,
    ours: /^Conflict.*(Precondition failed: UID|the UID in the precondition)/,
  },
  // frontdesk authorizes a create before mutating admission, and kube-apiserver after it.
  {
    input: /^races.*may not create/,
    when: /^code 403/,
    real: /^mutating UPDATE,CREATE$/,
    ours: /^mutating UPDATE$/,
  },
  // After it has admitted the removal of the last finalizer, kube-apiserver deletes whatever has
  // the name. frontdesk repeats the write on the object that has changed, gone or been replaced.
  {
    input: new RegExp(`${removal} \\S+ of terminating`),
    when: /^validating UPDATE$/,
    real: /^(mutating|validating) UPDATE$|^response \.metadata\.managedFields/,
    ours: /^(mutating|validating) UPDATE,UPDATE$|^response \.(metadata\.(labels|managedFields|generation)|status)/,
  },
  {
    input: new RegExp(`${removal} (finalize\\S*|replace|status-update) of terminating`),
    when: /^events DELETED(,ADDED,DELETED)?$/,
    unless: /^code [45]/,
    real: /^(?!bob|event [01])/,
    ours: /^(?!bob|event 0|code 5)/,
  },
  // kube-apiserver's deletion ignores a finalizer that is added during its admission.
  {
    input: /^races.*: delete\S* during protect of stored/,
    when: /^events MODIFIED,DELETED$/,
    real: /^(events|stored 404|Success)/,
    ours: /^(events MODIFIED,MODIFIED$|(event 1|response|stored) \.metadata)/,
  },
  // If the finalizers go during a deletion, kube-apiserver admits that deletion once more.
  {
    input: /^races.*: delete/,
    when: /^validating DELETE,DELETE,DELETE$/,
    real: /^(mutating|validating) DELETE,DELETE,DELETE$/,
    ours: /^(mutating|validating) DELETE,DELETE$/,
  },
  // kube-apiserver admits the immediate deletion of a Pod twice.
  {
    input: /^races.*: delete.* v1\/pods /,
    real: /^(mutating|validating) DELETE,DELETE$/,
    ours: /^(mutating|validating) DELETE$/,
  },
  // If a PUT becomes a create, kube-apiserver keeps what the first attempt took from the old object.
  {
    input: /^races.*: update-without-uid during \S+ of terminating/,
    when: /^code 201/,
    ours: /\.metadata\.deletion\w+ = undefined$/,
  },
  // kube-apiserver creates a missing Service when its status is written.
  {
    input: /^races.*: status-\w+ during .* v1\/services /,
    when: /^mutating UPDATE,CREATE$/,
    real: /^(?!bob|event 0)/,
    ours: /^(code 404|NotFound|stored 404|events \S*DELETED$|(mutating|validating) UPDATE$)/,
  },
  // kube-apiserver shows the same cluster IP in each dry run.
  { input: /^races.*dry-apply.* missing v1\/services /, ours: /response \.spec\.clusterIP/ },
];

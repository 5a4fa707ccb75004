// The differences that remain in the histories. An entry applies to the cases whose `TITLE: INPUT`
// matches `input`, and in which a line of kube-apiserver matches `when`, and none matches `unless`.
// If it has a `context`, that must match the rules in force or the history's first object.
// `earlier` must match a line of kube-apiserver in an earlier case with the same context.
// `since` and `before` limit it to some minor releases.
// It excuses each line that only kube-apiserver has and that `real` matches, and likewise for `ours`.
// If a line that `diverges` matches differs, the servers have stored different objects, so the later
// cases with the same context are skipped. Each entry is also in differences.md or
// docs/reference/compatibility.md.
import { scriptDifferences } from '../../../apiserver/rest/scripts/known-differences.ts';
import { auditDifferences } from './audit-differences.ts';
import { controllerDifferences } from './controller-differences.ts';
import { raceDifferences } from './race-differences.ts';
import { authenticationDifferences } from './authentication-differences.ts';

export const knownDifferences = [
  ...scriptDifferences,
  ...auditDifferences,
  ...raceDifferences,
  ...controllerDifferences,
  ...authenticationDifferences,
  // kube-apiserver prints an invalid value as its internal Go struct.
  {
    input: /^APF default objects/,
    real: /^spec: Invalid value: \{.*must equal the fixed value$/,
    ours: /^spec: Invalid value: \{.*\}: spec of '(catch-all'|exempt' except the 'spec.exempt' field) must equal the fixed value$/,
    when: /must equal the fixed value$/,
  },
  {
    input: /^APF rules.*distinguisherMethod/,
    real: /Unsupported value: \{"Type":/,
    ours: /Unsupported value: ".*": supported values: "ByNamespace", "ByUser"$/,
  },
  // No manager owns an IPAddress, or the initial status of a FlowSchema or a ServiceCIDR.
  { input: /^managers of the initial.*ipaddresses$/, real: /^kube-apiserver/, ours: /^no manager/ },
  { input: /^managers of the initial.*(flowschemas|servicecidrs)$/, real: / Apply .* status$/ },
  // Token and access reviews reach no webhook, as in 1.37.
  {
    before: 37,
    input: /^a webhook.*: create \S+reviews /,
    real: /^/,
    ours: /^(code 201|response)/,
  },
  // The rules of a SelfSubjectRulesReview are in no fixed order.
  { input: /selfsubjectrulesreviews/, real: /Rules\.\d/, ours: /Rules\.\d/ },
  // A body that is not stored gets no entry in managedFields.
  {
    input: /\/(bindings?|eviction|token|scale|\w+reviews)\b/,
    real: /^(?!stored).*managedFields/,
    ours: /^(?!stored).*managedFields/,
  },
  // kube-apiserver drops the managers that wrote an Event in its other API group.
  { input: /^seeded.* v1\/events /, real: /managedFields/, ours: /managedFields/ },
  // kube-apiserver makes the caller a manager of the fields that a resize ignores.
  { input: /(patch|update) v1\/pods\/resize /, real: /managedFields = "admin,(alice|bob)"$/ },
  // frontdesk's controller updates a FlowSchema's status instead of applying it. It therefore still
  // owns the list of conditions after a client has replaced the items.
  {
    input: /(patch|update) \S+flowschemas\/status /,
    when: /managedFields = "admin,(alice|bob)"$/,
    real: /managedFields = "admin,(alice|bob)"$/,
    ours: /managedFields = "admin,(alice|bob),api-priority-and-fairness-config-consumer-v1"$/,
  },
  // On kube-apiserver, a webhook that drops this Scale's managedFields leaves the replicas unowned.
  {
    input: /(patch|update) \S+widgets\/scale replaced/,
    ours: /^stored \.metadata\.managedFields = "admin,alice"$/,
  },
  // A create does not own an empty list, so later writes lack the creator's entry.
  { input: /csinodes/, real: /managedFields = "admin,\w+"/, ours: /managedFields = "applier"/ },
  // kube-apiserver admits the immediate deletion of a Pod twice.
  { input: /delete\w* v1\/pods /, real: /^\w+#2 / },
  // A deletecollection shows a negative grace period as one second.
  { input: /pods \{"gracePeriodSeconds":-1/, real: /Seconds = -1$/, ours: /Seconds = 1$/ },
  // kube-apiserver fails before admission.
  {
    input: /apply \S+widgets\/scale/,
    when: /invalid group\/version/,
    real: /^/,
    ours: /^(?!InternalError(?!.*webhook))/,
  },
  // kube-apiserver cannot convert a built-in object back after a mutating policy has changed it.
  {
    input: /^seeded mutating policies/,
    when: /unknown conversion|not suitable for converting/,
    real: /^/,
    ours: /^(?!InternalError(?!.*webhook))/,
  },
  // The same holds for a custom resource's Scale.
  {
    input: /^seeded mutating policies: (patch|update) \S+widgets\/scale/,
    when: /denied request: request to convert CR to an invalid group\/version/,
    real: /^/,
    ours: /^(?!InternalError(?!.*webhook))/,
  },
  // Under Ignore, both errors drop the mutation. Webhooks see that, and may select by its label.
  {
    input: /^seeded mutating policies: (patch|update) \S+widgets\/scale/,
    context: /"failurePolicy":"Ignore".*"JSONPatch".*"mutatingWebhooks"/,
    ours: /^m\d#\d object \.metadata\.annotations\.calls = "p"$|^response \.metadata\.annotations = undefined$/,
  },
  {
    input: /^seeded mutating policies: \w+ v1\/events /,
    context: /"events\.k8s\.io".*"failurePolicy":"Ignore".*op: 'remove'.*"mutatingWebhooks"/,
    real: /^m\d#1 object \.metadata\.labels\.tier = "/,
    ours: /^m\d#1 |^response \.metadata\.annotations\.calls = "m\d"$/,
  },
  // frontdesk acts as 1.36 in this topic, which omits the empty list.
  { before: 36, input: /^a policy that changes.*resourceslices/, real: /devices = null/ },
  // Both servers reject these requests, with another error.
  {
    input: /v1\/\w+\/proxy /,
    real: /^code (404|500)|no preferred addresses|address not allowed|services .* not found/,
    ours: /^code 503|^ServiceUnavailable|does not have a host/,
  },
  { input: /bindings? (stale|uid)/, real: /Precondition failed/, ours: /Precondition failed/ },
  {
    input: /create \S+ stale/,
    real: /^code 500|should not be set|^validate.*resourceVersion/,
    ours: /^code 400|should not be set/,
  },
  // kube-apiserver lets a webhook create an object that is already terminating.
  { input: /create \S+ deleted/, real: /deletionTimestamp/ },
  // A webhook sees these defaults at another stage. The stored object is the same.
  {
    input: /create v1\/persistentvolumeclaims/,
    real: /^(validate|response).* \.status/,
    ours: /^validate.*\.phase/,
  },
  { input: /create \S+csinodes/, real: /drivers = null/, ours: /drivers = null/ },
  { input: /create \S+daemonsets/, real: /template\.generation = "0"/ },
  { input: /early serviceAccountName/, ours: /\.serviceAccount = / },
  {
    input: /token default/,
    real: /expirationSeconds = 3600/,
    ours: /expirationSeconds = (null|3600)/,
  },
  // A custom resource's unknown metadata is pruned after each patch, and not only after admission.
  { input: /widgets/, real: /^(?!stored).*\.metadata\.unknown = (1|undefined)$/ },
  {
    input: /^seeded mutating.*widgets/,
    real: /remove nonexistent key/,
    ours: /doc is missing path/,
  },
  // The JSON in an annotation of an autoscaling/v1 HPA has its keys in another order.
  {
    input: /horizontalpodautoscalers\/status/,
    real: /io\/conditions = "/,
    ours: /io\/conditions = "/,
  },
  // A CRD's status has another manager.
  {
    input: /customresourcedefinitions(\/status)? /,
    real: /managedFields.*kube-apiserver/,
    ours: /crd-names/,
  },
  // A SelfSubjectRulesReview merges the rules of a role that differ only in their names.
  { input: /: rules of /, real: /^\S* \S+ \S+ \S+$/, ours: /^\S* \S+,\S+ \S+ \S+$/ },
  // Both servers reject impersonation headers without a user, with another error.
  {
    input: /^seeded impersonation(?!.*Impersonate-User)/,
    real: /^code 500|without impersonating a user/,
    ours: /^code 400|without impersonating a user/,
  },
  // kube-apiserver adds an evicted Pod's condition in a write of its own.
  {
    input: /^seeded writes: evict/,
    when: /^all MODIFIED,MODIFIED/,
    real: /^(all|selected) MODIFIED(,MODIFIED| \.metadata)/,
    ours: /^(all|selected) MODIFIED(,DELETED)?$/,
  },
  // kube-apiserver changes the owners of the fields that a Pod's subresource ignores.
  {
    input: /^seeded writes: (?!apply)\w+ Pod\/(resize|ephemeralcontainers)/,
    when: /(gains|loses) (?!.*\.requests|\S+\/ephemeralcontainers \.spec\.eph)|loses \S+ \.spec\.eph/,
    real: /(gains|loses) |^(all|selected) MODIFIED$/,
    diverges: /^stored/,
  },
  // The forced deletion of a terminating Pod is one write.
  {
    input: /^seeded writes: delete Pod.*"gracePeriodSeconds":0/,
    when: /^all MODIFIED,DELETED/,
    unless: /deletionTimestamp/,
    real: /^(all|selected) (MODIFIED,DELETED|\w+ \.metadata\.(deletionGrace|finalizers))/,
    ours: /^(all|selected) DELETED$/,
  },
  // kube-apiserver stores an ExternalName Service's internalTrafficPolicy, and hides it on reads.
  {
    input: /^seeded writes: \w+ Service/,
    real: /(gains|loses|^response) .*\.internalTrafficPolicy/,
    ours: /(gains|loses) .*\.internalTrafficPolicy/,
    diverges: /^stored .*\.internalTrafficPolicy/,
  },
  {
    input: /^seeded writes: \w+ Service/,
    when: /^stored (gains|loses) .*\.internalTrafficPolicy/,
    unless: /^stored \./,
    real: /^(all|selected) MODIFIED$/,
  },
  {
    input: /^seeded writes: apply Service.*internalTrafficPolicy":"Local".*"force":false/,
    when: /^stored \.spec\.ipFamilyPolicy = "/,
    unless: /^code 201/,
    real: /^/,
    ours: /^code 409|^\.spec\.internalTrafficPolicy \(FieldManagerConflict/,
  },
  // An update drops the hidden value, and a patch to another type reveals it.
  {
    input: /^seeded writes: update Service\/ /,
    earlier: /^stored \.spec\.type = "ExternalName"/,
    unless: /^stored/,
    real: /^(all|selected) MODIFIED$/,
  },
  {
    input: /^seeded writes: (json|merge|strategic|apply) Service\/ (?!.*internalTrafficPolicy)/,
    when: /^stored \.spec\.ipFamilyPolicy = "/,
    real: /^stored \.spec\.internalTrafficPolicy = "Local"$/,
    ours: /^stored \.spec\.internalTrafficPolicy = "Cluster"$/,
  },
  // Both servers reject a second create. frontdesk has reserved the ExternalName Service's nodePort.
  {
    input: /^seeded writes: create Service.*"spec\.type":"(NodePort|LoadBalancer)"/,
    context: /"nodePort".*"type":"ExternalName"/,
    when: /^AlreadyExists/,
    real: /^(code 409|AlreadyExists|warning: spec\.externalName is ignored)/,
    ours: /^(code 422|spec\.ports\[0\]\.nodePort \(FieldValueInvalid\))$/,
  },
  // Both servers reject a selector for this headless Service, and frontdesk gives a second reason.
  { input: /^seeded writes/, when: /^spec\.ipFamilyPolicy/, ours: /^spec\.ipFamilies\[1\]/ },
  // kube-apiserver creates a missing Service when its status is written.
  {
    input: /^seeded writes: (apply|update) Service\/status/,
    when: /^code 201|^spec\.(ports|clusterIPs) \(FieldValueRequired/,
    real: /^/,
    ours: /^(code|stored) 404|^NotFound/,
    diverges: /^stored/,
  },
  // kube-apiserver fails on these applies to a custom resource.
  {
    input: /^seeded writes: apply Gadget/,
    when: /failed to create manager for existing fields|^spec\.free \(FieldValueTypeInvalid/,
    real: /^/,
    ours: /^(?!code (409|500))/,
    diverges: /^stored/,
  },
  {
    input: /^seeded writes: apply Gadget\/scale/,
    when: /failed to convert \w+ object \(\w*\/web; autoscaling/,
    real: /^/,
    ours: /^(?!code 500)/,
    diverges: /^stored/,
  },
  // kube-apiserver stores the empty metadata fields of an apply, which no read shows.
  { input: /^seeded writes: \w+ Gadget/, unless: /^stored/, real: /^(all|selected) MODIFIED$/ },
  // If an object has no managers, kube-apiserver's apply to its status gives the metadata one.
  {
    input: /^seeded writes: \w+ Gadget/,
    real: /(gains|loses) before-first-apply\/Update\/status \.metadata\./,
  },
  // kube-apiserver splits a manager's entry in two, and its next write drops one of them.
  {
    input: /^seeded writes: \w+ Gadget\/scale/,
    real: /a manager twice/,
    diverges: /a manager twice/,
  },
  // The manager of a Scale also owns the parent fields that its write adds.
  {
    input: /^seeded writes: \w+ Gadget\/scale/,
    ours: /gains \S+ \.spec$/,
    diverges: /gains \S+ \.spec$/,
  },
];

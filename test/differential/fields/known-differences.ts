// The differences that stay, because kube-apiserver's response is a bug or prints its internals.
// docs/reference/compatibility.md and differences.md list them for readers.
// known-difference-matching.ts explains an entry.
import { removeField } from './values.ts';

const apply = /^apply/;
const microTime = '2020-01-02T03:04:05.000006Z';
const crdField = 'spec.versions.0.schema.openAPIV3Schema.properties.app';
const claimStatuses = 'status.nodeAllocatableResourceClaimStatuses';
const containerResources = /[cC]ontainers\.0\.resources\.(limits|requests)$/;
const isOtherResource = (resources) =>
  Object.keys(resources ?? {}).some((name) => !['cpu', 'memory'].includes(name));

const goStruct = /value: (\[?\{|"\{|"map\[)/;
const withoutValue = (line) =>
  line.replace(/(?<=value: )(\[?\{.*(\}\]?|\.\.\.)|".*"(\.\.\.)?|null)(?=: |$)/, '');

/** Keeps the names in the key of a list item, and leaves out their values. */
const withoutKeyValues = (line) =>
  line.replace(/\.k:(\{.*?\})(?=[.=])/g, (_, key) => `.k:${Object.keys(JSON.parse(key))}`);

export const knownDifferences = [
  {
    reason: 'an invalid request gets a 500',
    example: ['ConfigMap apply', { 'data.app': 7 }],
    codes: /^500 4/,
  },
  {
    reason: 'a dry run does not allocate node ports',
    example: ['Service/balancer create', { 'spec.ports.0.nodePort': 1 }],
    kind: /^Service$/,
    path: /[nN]odePort$/,
    value: (port) => typeof port === 'number' && (port < 30_000 || port > 32_767),
    ourErrors: /provided port is not in the valid range/,
  },
  {
    reason: 'a dry run has its own message for a cluster IP outside the range',
    example: ['Service create', { 'spec.clusterIP': '10.1.0.1' }],
    kind: /^Service$/,
    path: /^spec\.clusterIP/,
    onlyReal: /failed to allocate IP \S+ the provided IP \S+ is not in the valid range/,
    onlyOurs: /failed to allocate IP \S+ the provided network does not match the current range/,
  },
  {
    reason: 'a dry run returns selfLink as it was sent',
    example: ['ConfigMap update', { 'metadata.selfLink': 'web' }],
    path: /^metadata\.selfLink$/,
    onlyReal: /^\.metadata\.selfLink=/,
  },
  {
    reason: 'a dry run returns an empty list that is stored as null',
    example: ['CustomResourceDefinition update status', { 'status.conditions': [] }],
    kind: /^CustomResourceDefinition$/,
    path: /^status/,
    onlyReal: /^\.status\.conditions=\[\]$/,
    onlyOurs: /^\.status\.conditions=null$/,
  },
  {
    reason: 'a POST to bindings ignores the UID',
    example: ['Binding create', { 'metadata.uid': 'web' }],
    kind: /^Binding$/,
    path: /^metadata\.uid$/,
    ourErrors: /Precondition failed: UID/,
  },
  {
    reason: "a Binding's labels and annotations are not validated",
    example: ['Binding create', { 'metadata.annotations': { 'Bad Key!': 'web' } }],
    kind: /^Binding$/,
    path: /^metadata\.(labels|annotations)/,
    codes: /^201 422/,
    ourErrors: /^metadata\.(labels|annotations)\b/,
  },
  {
    reason: 'an int32 overflows in an apply or a strategic merge patch',
    example: ['PriorityClass apply-new', { value: 2 ** 31 }],
    verb: /^(apply|strategic)/,
    value: (number) => number === 2 ** 31,
    ourErrors: /number 2147483648 .* of type int32/,
  },
  {
    reason: 'an apply that creates keeps the fields of a deletion',
    until: 36,
    example: ['ConfigMap apply-new', { 'metadata.deletionGracePeriodSeconds': 1 }],
    verb: /^apply-new$/,
    path: /^metadata\.deletion/,
    onlyReal: /^\.metadata\.deletion/,
  },
  {
    reason: 'a write of a ServiceCIDR sets its status',
    until: 35,
    example: ['ServiceCIDR create', { 'status.conditions.0.type': 'Ready' }],
    kind: /^ServiceCIDR$/,
    subresource: /^$/,
    path: /^status\b/,
    onlyReal: /^\.status\.|^\w+\/\.f:status/,
    onlyOurs: /^\.status=\{\}$/,
  },
  {
    reason: 'a TokenReview keeps parts of the status that it was sent with',
    example: ['TokenReview create', { 'status.audiences': ['web'] }],
    kind: /^TokenReview$/,
    path: /^status\b/,
    onlyReal: /^\.status\./,
    onlyOurs: /^\.status\.user=\{\}$/,
  },
  {
    reason: "an apply to a ServiceCIDR's status owns the other fields too",
    until: 35,
    example: ['ServiceCIDR apply-with-force status', { 'spec.cidrs': ['10.1.0.0/16'] }],
    kind: /^ServiceCIDR$/,
    verb: apply,
    subresource: /^status$/,
    onlyReal: /^\w+\/status\.f:(spec|metadata)/,
    onlyOurs: /^owner\/\.f:spec\.f:cidrs=/,
  },
  {
    reason: "an apply to a ServiceCIDR's status conflicts with the owner of the spec",
    until: 35,
    example: ['ServiceCIDR apply-as-other status', { 'spec.cidrs': ['10.1.0.0/16'] }],
    kind: /^ServiceCIDR$/,
    verb: apply,
    subresource: /^status$/,
    path: /^spec\b/,
    codes: /^409 200/,
    realErrors: /^\.spec\.cidrs: conflict with "owner"/,
  },
  {
    reason: 'the generation is incremented although the stored object stays the same',
    example: ['NetworkPolicy update', { 'spec.ingress': [] }],
    isUnchanged: true,
    onlyReal: /^\.metadata\.generation=2$/,
    onlyOurs: /^\.metadata\.generation=1$/,
  },
  {
    reason: "the errors of a webhook's service name and namespace are swapped",
    example: [
      'ValidatingWebhookConfiguration create',
      { 'webhooks.0.clientConfig.service.name': '' },
    ],
    path: /\.clientConfig\b/,
    onlyReal: /lientConfig\.service\.name(space)?\b.*Required/,
    onlyOurs: /lientConfig\.service\.name(space)?\b.*Required/,
    normalize: (line) => line.replace('.service.namespace', '.service.name'),
  },
  {
    reason: 'a resize adds any resource to a container that has none',
    until: 34,
    example: [
      'Pod update resize',
      { 'spec.containers.0.resources.limits': { 'ephemeral-storage': '2Mi' } },
    ],
    subresource: /^resize$/,
    path: containerResources,
    value: isOtherResource,
    codes: /^200 422/,
    ourErrors: /only cpu and memory resources are mutable/,
  },
  {
    reason: 'a resize that adds an invalid resource to a container lacks an error',
    until: 34,
    example: ['Pod update resize', { 'spec.containers.0.resources.limits': { gpu: '100m' } }],
    subresource: /^resize$/,
    path: containerResources,
    value: isOtherResource,
    onlyOurs: /^spec(: Forbidden: only cpu and memory resources are mutable| FieldValueForbidden)$/,
  },
  {
    reason: "a fraction of a second, which is not stored, changes a Job's start time",
    example: ['Job update status', { 'status.startTime': microTime }],
    kind: /^Job$/,
    path: /^status\.startTime$/,
    value: (time) => /\.\d+Z$/.test(time),
    codes: /^422 200/,
    realErrors: /^status\.startTime: /,
  },
  {
    reason: 'a patch that removes apiVersion clears the other fields of a Scale',
    example: ['Deployment merge scale', { apiVersion: null }],
    verb: /^(json|merge)$/,
    subresource: /^scale$/,
    path: /^apiVersion$/,
    value: (version) => [null, '', removeField].includes(version),
    codes: /^400 200/,
    realErrors: /name must be provided/,
  },
  {
    reason: 'an apply owns a list item under the key null, which no item has',
    example: ['Service apply', { 'spec.ports.0.protocol': null }],
    verb: apply,
    path: /\.0\.\w+$/,
    value: (key) => key === null,
    onlyReal: /\.k:\{[^}]*:null/,
    onlyOurs: /\.k:\{/,
    normalize: withoutKeyValues,
  },
  {
    reason: "an apply adds a Service's port again under the protocol null",
    example: ['Service apply-as-other', { 'spec.ports.0.protocol': null }],
    kind: /^Service$/,
    verb: /^apply-(as-other|with-force)$/,
    path: /^spec\.ports\.0\.protocol$/,
    value: (protocol) => protocol === null,
    codes: /^(422|500) 200/,
    realErrors: /^spec\.ports\[1\]\S* Duplicate value|^duplicate nodePort/,
  },
  {
    reason: "a format lets a CRD's default be a list or a string in place of another type",
    example: [
      'CustomResourceDefinition create',
      { [`${crdField}.format`]: 'web', [`${crdField}.default`]: [] },
    ],
    kind: /^CustomResourceDefinition$/,
    path: /\.format$/,
    codes: /^20\d 422/,
    ourErrors: /\.default: .* must be of type (string|boolean|object): "(array|string)"/,
  },
  {
    reason: "a strategic merge patch leaves map keys out of an unknown field's path",
    example: [
      'CustomResourceDefinition strategic',
      { [crdField]: { $patch: 'delete', type: 'string' } },
    ],
    verb: /^strategic$/,
    onlyReal: /^299 - "unknown field/,
    onlyOurs: /^299 - "unknown field/,
    // `app` is the key of each generated map.
    normalize: (line) => line.replaceAll('.app.', '.'),
  },
  {
    reason: "an apply owns the items of a Pod's nodeAllocatableResourceClaimStatuses, not the list",
    since: 37,
    example: ['Pod apply status', { [`${claimStatuses}.0.resourceClaimName`]: 'web' }],
    verb: apply,
    path: /^status\.nodeAllocatableResourceClaimStatuses\b/,
    onlyReal: /^\w+\/status\.f:status\.f:nodeAllocatableResourceClaimStatuses\.k:/,
    onlyOurs: /^\w+\/status\.f:status\.f:nodeAllocatableResourceClaimStatuses=\{\}$/,
  },
  {
    reason: "an apply cannot repeat an item of a Pod's nodeAllocatableResourceClaimStatuses",
    since: 37,
    example: [
      'Pod apply status',
      { [claimStatuses]: [{ resourceClaimName: 'web' }, { resourceClaimName: 'web' }] },
    ],
    verb: apply,
    path: /^status\.nodeAllocatableResourceClaimStatuses$/,
    codes: /^500 200/,
    realErrors: /nodeAllocatableResourceClaimStatuses: duplicate entries for key/,
  },
  {
    reason: 'the message prints a Go struct',
    example: ['Job update', { 'spec.template.spec.containers.0.image': 'web:2' }],
    onlyReal: goStruct,
    onlyOurs: /value: /,
    normalize: withoutValue,
  },
  {
    reason: 'the message of a failed precondition prints the storage key',
    example: ['Pod update', { 'metadata.uid': 'web' }],
    path: /^metadata\.(uid|resourceVersion)$/,
    codes: /^409 409/,
    onlyReal: /StorageError: .* Precondition failed/,
    onlyOurs: /Precondition failed/,
    normalize: (line) => line.replace(/^.*Precondition failed|(?<=object meta: )\d+$/g, ''),
  },
];

// Ratchets: where an old value that is invalid today may stay when its object is updated. Objects from before a rule was made, or made
// stricter, can be changed all the same; a new one like it is refused. Source: the "allow existing invalid data" of each kind's update
// validation in Kubernetes 1.36. Who goes by this table: apiserver/rest/ratcheting.ts.

export interface Ratchet {
  /** Of the violation: `spec.tls[0].secretName`. */
  readonly field: RegExp;
  readonly message?: RegExp;
  /**
   * When it does not count.
   * - `untouched`: the part of the object that the first group of `field` names is as it was.
   * - `kept`: the old object had this very value in some such place.
   * - `as often`: the old object had this very violation there as often, if in other items of a list.
   * - `known`: the old object had any violation of this sort there.
   */
  readonly stays: 'untouched' | 'kept' | 'as often' | 'known';
  /** With `known`: any old violation of these fields will do. */
  readonly because?: RegExp;
}

const untouched = (field: RegExp): Ratchet => ({ field, stays: 'untouched' });
const kept = (field: RegExp): Ratchet => ({ field, stays: 'kept' });
const known = (field: RegExp, message?: RegExp): Ratchet => ({
  field,
  stays: 'known',
  ...(message && { message }),
});

/** Of all kinds, most of them for pods and their templates. */
const everywhere: readonly Ratchet[] = [
  known(/\.matchExpressions\[\d+\]\.values\[\d+\]$/),
  known(/\.topologySpreadConstraints\[\d+\]\.labelSelector\b/),
  known(/\.resources\.\w+\[hugepages-[^[\]]*\]$/, /is not positive integer multiple of/),
  known(/\.seLinuxChangePolicy$/),
  known(/\.initContainers\[\d+\]\.resizePolicy\[\d+\]\.restartPolicy$/),
  known(/\.volumeDevices$/, /when `hostUsers` is false/),
  known(/\.volumes\[\d+\]\.projected\.path$/),
  known(/\.securityContext\.sysctls\[\d+\]\.name$/, /may not be specified when/),
  known(/\.tolerations\[\d+\]\.operator$/),
  known(/\.annotations\[controller\.kubernetes\.io\/pod-deletion-cost\]$/),
];

const name = untouched(/^(metadata\.name)$/);

const webhooks: readonly Ratchet[] = [
  untouched(/^(webhooks\[\d+\]\.matchConditions)\b/),
  known(/^webhooks\[\d+\]\.(sideEffects|admissionReviewVersions)$/),
  known(/^webhooks\[\d+\]\.name$/, /^Duplicate/),
];
const policy: readonly Ratchet[] = [untouched(/^(spec\.matchConditions)\b/)];

const byKind: Readonly<Record<string, readonly Ratchet[]>> = {
  Pod: [kept(/^status\.(podIPs|hostIPs)\b/)],
  ReplicationController: [name],
  ReplicaSet: [name],
  Deployment: [name],
  DaemonSet: [name],
  StatefulSet: [
    name,
    untouched(/^(spec\.(?:serviceName|volumeClaimTemplates))\b/),
    { field: /^spec\.template\b/, stays: 'known', because: /^spec\b/ },
  ],
  CronJob: [name, known(/^spec\.schedule$/, /cannot use TZ/), untouched(/^(spec\.timeZone)$/)],
  Service: [
    kept(/^spec\.(externalIPs|clusterIPs|LoadBalancerSourceRanges)\[\d+\]$/),
    untouched(
      /^(metadata\.annotations\[service\.beta\.kubernetes\.io\/load-balancer-source-ranges\])$/,
    ),
    kept(/^status\.loadBalancer\.ingress\[\d+\]\.ip$/),
  ],
  Node: [kept(/^spec\.podCIDRs\[\d+\]$/)],
  Endpoints: [untouched(/^(subsets)\b/)],
  EndpointSlice: [untouched(/^(endpoints)\b/)],
  Ingress: [known(/^spec\.tls\[\d+\]\.secretName$/), known(/^spec\.rules\[\d+\]\.http\b/)],
  NetworkPolicy: [name, kept(/\.ipBlock\.(cidr|except\[\d+\])$/)],
  PersistentVolumeClaim: [known(/^spec\.dataSource(Ref)?\.apiGroup$/)],
  HorizontalPodAutoscaler: [
    known(/^spec\.minReplicas$/),
    untouched(/^(spec\.scaleTargetRef\.apiVersion)$/),
    known(/^spec\.metrics\[\d+\]\.object\.describedObject\b/),
  ],
  CertificateSigningRequest: [
    known(/^spec\.usages\[\d+\]$/),
    known(/^spec\.signerName$/, /legacy signerName/),
    known(/^status\.conditions\b/),
    untouched(/^(status\.certificate)$/),
  ],
  ValidatingWebhookConfiguration: webhooks,
  MutatingWebhookConfiguration: webhooks,
  ValidatingAdmissionPolicy: policy,
  MutatingAdmissionPolicy: policy,
};

/** Of what is being deleted: whoever takes away its last finalizer need not mend it first, and may not even be able to. */
export const leaving: Ratchet = { field: /^/, stays: 'as often' };

/** Of a built-in kind. */
export const ratchetsOf = (kind: string): readonly Ratchet[] => [
  ...(Object.hasOwn(byKind, kind) ? (byKind[kind] ?? []) : []),
  ...everywhere,
];

// Validation ratcheting: lists the errors that an update may keep if the old object already had
// them. Objects that predate a new or stricter rule stay updatable, while creating such an object
// fails. The table follows the "allow existing invalid data" options in the update validation of
// Kubernetes 1.36. The REST layer applies it.

export interface Ratchet {
  /** Matches the field path of the error, such as `spec.tls[0].secretName`. */
  readonly field: RegExp;
  readonly message?: RegExp;
  /**
   * The condition under which the error is tolerated:
   * - `untouched`: the field named by the first capture group of `field` is unchanged.
   * - `kept`: the old object had the same value in some matching field.
   * - `as often`: the old object had the same error at least as often, possibly in other list
   *   items.
   * - `known`: the old object had any matching error.
   */
  readonly stays: 'untouched' | 'kept' | 'as often' | 'known';
  /** With `known`: an old error on any field that matches this pattern is enough. */
  readonly because?: RegExp;
}

const untouched = (field: RegExp): Ratchet => ({ field, stays: 'untouched' });
const kept = (field: RegExp): Ratchet => ({ field, stays: 'kept' });
const known = (field: RegExp, message?: RegExp): Ratchet => ({
  field,
  stays: 'known',
  ...(message && { message }),
});

/** Ratchets that apply to all kinds. Most concern Pods and Pod templates. */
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

/**
 * The ratchet for objects that are being deleted. A client that removes the last finalizer should
 * not have to fix the object first, and may not be able to.
 */
export const leaving: Ratchet = { field: /^/, stays: 'as often' };

/** Returns the ratchets of a built-in kind. */
export const ratchetsOf = (kind: string): readonly Ratchet[] => [
  ...(Object.hasOwn(byKind, kind) ? (byKind[kind] ?? []) : []),
  ...everywhere,
];

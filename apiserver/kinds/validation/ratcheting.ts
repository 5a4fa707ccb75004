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
  readonly toleratedIf: 'untouched' | 'kept' | 'as often' | 'known';
  /** With `known`: an old error on any field that matches this pattern is enough. */
  readonly oldErrorField?: RegExp;
}

const untouched = (field: RegExp): Ratchet => ({ field, toleratedIf: 'untouched' });
const sameValue = (field: RegExp): Ratchet => ({ field, toleratedIf: 'kept' });
const previouslyInvalid = (field: RegExp, message?: RegExp): Ratchet => ({
  field,
  toleratedIf: 'known',
  ...(message && { message }),
});

/** Ratchets that apply to all kinds. Most concern Pods and Pod templates. */
const commonRatchets: readonly Ratchet[] = [
  previouslyInvalid(/\.matchExpressions\[\d+\]\.values\[\d+\]$/),
  previouslyInvalid(/\.topologySpreadConstraints\[\d+\]\.labelSelector\b/),
  previouslyInvalid(
    /\.resources\.\w+\[hugepages-[^[\]]*\]$/,
    /is not positive integer multiple of/,
  ),
  previouslyInvalid(/\.seLinuxChangePolicy$/),
  previouslyInvalid(/\.initContainers\[\d+\]\.resizePolicy\[\d+\]\.restartPolicy$/),
  previouslyInvalid(/\.volumeDevices$/, /when `hostUsers` is false/),
  previouslyInvalid(/\.volumes\[\d+\]\.projected\.path$/),
  previouslyInvalid(/\.securityContext\.sysctls\[\d+\]\.name$/, /may not be specified when/),
  previouslyInvalid(/\.tolerations\[\d+\]\.operator$/),
  previouslyInvalid(/\.annotations\[controller\.kubernetes\.io\/pod-deletion-cost\]$/),
];

const name = untouched(/^(metadata\.name)$/);

const webhooks: readonly Ratchet[] = [
  untouched(/^(webhooks\[\d+\]\.matchConditions)\b/),
  previouslyInvalid(/^webhooks\[\d+\]\.(sideEffects|admissionReviewVersions)$/),
  previouslyInvalid(/^webhooks\[\d+\]\.name$/, /^Duplicate/),
];
const policy: readonly Ratchet[] = [untouched(/^(spec\.matchConditions)\b/)];

const byKind: Readonly<Record<string, readonly Ratchet[]>> = {
  Pod: [sameValue(/^status\.(podIPs|hostIPs)\b/)],
  ReplicationController: [name],
  ReplicaSet: [name],
  Deployment: [name],
  DaemonSet: [name],
  StatefulSet: [
    name,
    untouched(/^(spec\.(?:serviceName|volumeClaimTemplates))\b/),
    { field: /^spec\.template\b/, toleratedIf: 'known', oldErrorField: /^spec\b/ },
  ],
  CronJob: [
    name,
    previouslyInvalid(/^spec\.schedule$/, /cannot use TZ/),
    untouched(/^(spec\.timeZone)$/),
  ],
  Service: [
    sameValue(/^spec\.(externalIPs|clusterIPs|LoadBalancerSourceRanges)\[\d+\]$/),
    untouched(
      /^(metadata\.annotations\[service\.beta\.kubernetes\.io\/load-balancer-source-ranges\])$/,
    ),
    sameValue(/^status\.loadBalancer\.ingress\[\d+\]\.ip$/),
  ],
  Node: [sameValue(/^spec\.podCIDRs\[\d+\]$/)],
  Endpoints: [untouched(/^(subsets)\b/)],
  EndpointSlice: [untouched(/^(endpoints)\b/)],
  Ingress: [
    previouslyInvalid(/^spec\.tls\[\d+\]\.secretName$/),
    previouslyInvalid(/^spec\.rules\[\d+\]\.http\b/),
  ],
  NetworkPolicy: [name, sameValue(/\.ipBlock\.(cidr|except\[\d+\])$/)],
  PersistentVolumeClaim: [previouslyInvalid(/^spec\.dataSource(Ref)?\.apiGroup$/)],
  HorizontalPodAutoscaler: [
    previouslyInvalid(/^spec\.minReplicas$/),
    untouched(/^(spec\.scaleTargetRef\.apiVersion)$/),
    previouslyInvalid(/^spec\.metrics\[\d+\]\.object\.describedObject\b/),
  ],
  CertificateSigningRequest: [
    previouslyInvalid(/^spec\.usages\[\d+\]$/),
    previouslyInvalid(/^spec\.signerName$/, /legacy signerName/),
    previouslyInvalid(/^status\.conditions\b/),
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
export const terminatingRatchet: Ratchet = { field: /^/, toleratedIf: 'as often' };

/** Returns the ratchets of a built-in kind. */
export const ratchetsForKind = (kind: string): readonly Ratchet[] => [
  ...(Object.hasOwn(byKind, kind) ? (byKind[kind] ?? []) : []),
  ...commonRatchets,
];

// Validation ratcheting: lists the errors that an update may keep if the old object already had
// them. Objects that predate a new or stricter rule stay updatable, while creating such an object
// fails. The table follows the "allow existing invalid data" options in the update validation of
// Kubernetes 1.36. The REST layer applies it.
import { ownValue } from '../../apimachinery/json/json.js';

export interface Ratchet {
  /** Matches the field path of the error, such as `spec.tls[0].secretName`. */
  readonly field: RegExp;
  readonly message?: RegExp;
  /**
   * The condition under which the error is tolerated:
   * - `untouched`: the field named by the first capture group of `field` is unchanged.
   * - `sameValue`: the old object had the same value in some matching field.
   * - `sameErrorCount`: the old object had the same error at least as often, possibly in other list
   *   items.
   * - `anyOldError`: the old object had any matching error.
   */
  readonly toleratedIf: 'untouched' | 'sameValue' | 'sameErrorCount' | 'anyOldError';
  /** With `anyOldError`: an old error on any field that matches this pattern is enough. */
  readonly oldErrorField?: RegExp;
}

const untouched = (field: RegExp): Ratchet => ({ field, toleratedIf: 'untouched' });
const sameValue = (field: RegExp): Ratchet => ({ field, toleratedIf: 'sameValue' });
const previouslyInvalid = (field: RegExp, message?: RegExp): Ratchet => ({
  field,
  toleratedIf: 'anyOldError',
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
  // Before 1.37, a template's image volume needed no reference.
  previouslyInvalid(/\.volumes\[\d+\]\.image\.reference$/),
  previouslyInvalid(/\.securityContext\.sysctls\[\d+\]\.name$/, /may not be specified when/),
  previouslyInvalid(/\.tolerations\[\d+\]\.operator$/),
  previouslyInvalid(/\.annotations\[controller\.kubernetes\.io\/pod-deletion-cost\]$/),
];

const unchangedName = untouched(/^(metadata\.name)$/);

const webhookRatchets: readonly Ratchet[] = [
  untouched(/^(webhooks\[\d+\]\.matchConditions)\b/),
  previouslyInvalid(/^webhooks\[\d+\]\.(sideEffects|admissionReviewVersions)$/),
  previouslyInvalid(/^webhooks\[\d+\]\.name$/, /^Duplicate/),
];
// frontdesk 0.2.0 did not check these names, or any device selector.
const resourceNames = previouslyInvalid(/\.resourceNames\[\d+\]$/);
const bindingRatchets: readonly Ratchet[] = [resourceNames, untouched(/^(spec\.paramRef\.name)$/)];
const selectorRatchets: readonly Ratchet[] = [
  untouched(/^(.*\.selectors\[\d+\]\.cel\.expression)$/),
];
const policyRatchets: readonly Ratchet[] = [untouched(/^(spec\.matchConditions)\b/), resourceNames];

const byKind: Readonly<Record<string, readonly Ratchet[]>> = {
  Pod: [sameValue(/^status\.(podIPs|hostIPs)\b/)],
  ReplicationController: [unchangedName],
  ReplicaSet: [unchangedName],
  Deployment: [unchangedName],
  DaemonSet: [unchangedName],
  StatefulSet: [
    unchangedName,
    untouched(/^(spec\.(?:serviceName|volumeClaimTemplates))\b/),
    // frontdesk 0.1.0 stored the strategy Recreate, which Kubernetes 1.36 does not have.
    untouched(/^(spec\.updateStrategy)$/),
    { field: /^spec\.template\b/, toleratedIf: 'anyOldError', oldErrorField: /^spec\b/ },
  ],
  CronJob: [
    unchangedName,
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
  NetworkPolicy: [unchangedName, sameValue(/\.ipBlock\.(cidr|except\[\d+\])$/)],
  PersistentVolumeClaim: [previouslyInvalid(/^spec\.dataSource(Ref)?\.apiGroup$/)],
  HorizontalPodAutoscaler: [
    previouslyInvalid(/^spec\.minReplicas$/),
    untouched(/^(spec\.scaleTargetRef\.apiVersion)$/),
    previouslyInvalid(/^spec\.metrics\[\d+\]\.object\.describedObject\b/),
    previouslyInvalid(/^spec\.metrics\[\d+\]\.containerResource\.(name|container)$/),
  ],
  CertificateSigningRequest: [
    previouslyInvalid(/^spec\.usages\[\d+\]$/),
    previouslyInvalid(/^spec\.signerName$/, /legacy signerName/),
    previouslyInvalid(/^status\.conditions\b/),
    untouched(/^(status\.certificate)$/),
  ],
  ValidatingWebhookConfiguration: webhookRatchets,
  MutatingWebhookConfiguration: webhookRatchets,
  ValidatingAdmissionPolicy: policyRatchets,
  MutatingAdmissionPolicy: policyRatchets,
  ValidatingAdmissionPolicyBinding: bindingRatchets,
  MutatingAdmissionPolicyBinding: bindingRatchets,
  DeviceClass: selectorRatchets,
  ResourceClaim: selectorRatchets,
  ResourceClaimTemplate: selectorRatchets,
  // frontdesk 0.2.0 accepted these.
  FlowSchema: [sameValue(/\.serviceAccount\.(name|namespace)$/)],
  CustomResourceDefinition: [untouched(/^(spec)\..*\.default\b/)],
};

/**
 * The ratchet for an error that no other one concerns. An earlier frontdesk stored objects that
 * kube-apiserver rejects, and controllers must still be able to scale and label them. Errors about
 * the request, which have no field of their own, and those of --allow-privileged=false always count.
 */
export const fallbackRatchet: Ratchet = {
  field: /^(?!\[\]$|spec$)/,
  message: /^(?!.*disallowed by cluster policy$)/,
  toleratedIf: 'sameErrorCount',
};

/**
 * The ratchet for objects that are being deleted. A client that removes the last finalizer should
 * not have to fix the object first, and may not be able to.
 */
export const terminatingRatchet: Ratchet = { field: /^/, toleratedIf: 'sameErrorCount' };

export const ratchetsForKind = (kind: string): readonly Ratchet[] => [
  ...(ownValue(byKind, kind) ?? []),
  ...commonRatchets,
];

// The ServiceAccount plugin. Defaults a Pod's ServiceAccount, requires it to exist, adds its token
// volume and imagePullSecrets, and enforces its mountable Secrets.
import { isMirrorPod } from '../../kinds/core/pod/annotations.ts';
import {
  getObject,
  getObjects,
  getOrCreateObject,
  isSet,
  getOptionalBool,
  getString,
} from '../../apimachinery/field-accessors.ts';
import { quote } from '../../apimachinery/api-error.ts';
import { cloneJson } from '../../apimachinery/json/json.ts';
import type { JsonObject, KubeObject } from '../../apimachinery/kube-object.ts';
import { nameSuffix } from '../../apimachinery/generate-name.ts';
import { requireInput } from '../inputs.ts';
import { largeObjectBytes, yieldToEventLoop } from '../../../runtime/scheduler/yield.ts';
import { sleep, type Clock } from '../../../runtime/time/clock.ts';
import type { AdmissionPlugin, AdmissionRequest } from '../chain.ts';
import { memoizeByEntry, type EntryGetter } from '../listers.ts';
import {
  enforcesMountableSecrets,
  referencesSecrets,
  checkMountableSecrets,
} from './mountable-secrets.ts';
import type { OfflinePlugin } from '../offline-plugin.ts';
import { matchObject, admissionForbidden, unclassifiedError } from '../plugin-helpers.ts';
import { andThen, type MaybePromise } from '../../../runtime/concurrency/maybe-promise.ts';
import { validatePathSegment } from '../../apimachinery/validation/names.ts';

export interface ServiceAccountPluginDeps {
  readonly clock: Clock;
  readonly random: () => number;
  /** Whether the controller that creates the `default` ServiceAccounts is enabled. */
  readonly hasAccountController: boolean;
}

const serviceAccounts = { group: '', version: 'v1', plural: 'serviceaccounts' };
const defaultName = 'default';

function getServiceAccount(
  getEntry: EntryGetter,
  deps: ServiceAccountPluginDeps,
  request: AdmissionRequest,
  spec: JsonObject,
  waits = 0,
): MaybePromise<KubeObject> {
  const { namespace = '', preconditions } = request;
  const name = getString(spec, 'serviceAccountName');
  if (name === '')
    throw admissionForbidden(
      request,
      `no service account specified for pod ${namespace}/${request.name}`,
    );
  const path = `${namespace}/${name}`;
  return andThen(getEntry(serviceAccounts, path), (entry) => {
    if (entry !== undefined) {
      // Both admission phases read the ServiceAccount, and one precondition is enough.
      if (!preconditions.some(({ conditions }) => conditions[0] === entry))
        preconditions.push(requireInput(entry));
      if (entry.sizeBytes <= largeObjectBytes) return readAccount(entry);
      return yieldForLargeObject(request, entry.sizeBytes).then(() => entry.read());
    }
    // The controller is going to create this ServiceAccount empty, so the Pod need not wait for it.
    // The wait can last for a whole rolling upgrade, if the leader's version lacks the controller.
    if (name === defaultName && deps.hasAccountController)
      return { apiVersion: 'v1', kind: 'ServiceAccount', metadata: { name, namespace } };
    if (name === defaultName && waits < maxWaits)
      return sleep(deps.clock, waitMs, request.signal).then(() => {
        request.signal.throwIfAborted();
        return getServiceAccount(getEntry, deps, request, spec, waits + 1);
      });
    const problems = validatePathSegment(name);
    const missing =
      problems.length === 0
        ? `serviceaccount ${quote(name)} not found`
        : `invalid resource name ${quote(name)}: [${problems.join(' ')}]`;
    throw admissionForbidden(request, `error looking up service account ${path}: ${missing}`);
  });
}

const readAccount = memoizeByEntry((account) => account);

export function serviceAccount(
  getEntry: EntryGetter,
  deps: ServiceAccountPluginDeps,
): AdmissionPlugin {
  return {
    name: 'ServiceAccount',
    resources: ['pods', 'pods/ephemeralcontainers'],
    mutate: (request) => {
      const pod = matchObject(request, '', 'pods');
      if (pod === undefined) return undefined;
      if (isMirrorPod(pod)) {
        validateMirrorPod(request, pod);
        return undefined;
      }
      const spec = getOrCreateObject(pod, 'spec');
      defaultServiceAccount(spec);
      return andThen(getServiceAccount(getEntry, deps, request, spec), (account) => {
        applyServiceAccount(account, spec, deps.random);
        enforceMountableSecrets(request, account, spec);
      });
    },
    validate: (request) => {
      const { subresource, operation, object: pod } = request;
      const isEphemeralUpdate = subresource === 'ephemeralcontainers';
      if (pod === undefined || !(isEphemeralUpdate || operation === 'CREATE')) return undefined;
      if (isMirrorPod(pod)) {
        if (!isEphemeralUpdate) validateMirrorPod(request, pod);
        return undefined;
      }
      const spec = getOrCreateObject(pod, 'spec');
      return andThen(getServiceAccount(getEntry, deps, request, spec), (account) => {
        enforceMountableSecrets(request, account, spec);
      });
    },
  };
}

export const offlineServiceAccount: OfflinePlugin = {
  kind: 'Pod',
  stage: 'beforeValidation',
  field: 'spec',
  admit: (pod) => {
    const spec = getOrCreateObject(pod, 'spec');
    if (isMirrorPod(pod)) return findMirrorPodViolation(spec);
    defaultServiceAccount(spec);
    return undefined;
  },
};

/**
 * Yields to the event loop for a large ServiceAccount, which may list thousands of Secrets that
 * each new Pod inherits.
 */
async function yieldForLargeObject(
  { expectGrowth, signal }: AdmissionRequest,
  bytes: number,
): Promise<void> {
  expectGrowth?.(bytes);
  await yieldToEventLoop();
  signal.throwIfAborted();
}

/** An external controller may create the `default` ServiceAccount shortly after its namespace. */
const waitMs = 100;
const maxWaits = 15;

function enforceMountableSecrets(
  request: AdmissionRequest,
  account: KubeObject,
  spec: JsonObject,
): void {
  if (!enforcesMountableSecrets(account)) return;
  const isEphemeralUpdate = request.subresource === 'ephemeralcontainers';
  const lists = isEphemeralUpdate ? ['ephemeralContainers'] : ['initContainers', 'containers'];
  const message = checkMountableSecrets(account, spec, lists);
  if (message === undefined) return;
  throw isEphemeralUpdate ? unclassifiedError(message) : admissionForbidden(request, message);
}

const isTokenSource = (source: JsonObject): boolean => isSet(source, 'serviceAccountToken');

const mirrorPodRestrictions: readonly (readonly [(spec: JsonObject) => boolean, string])[] = [
  [
    (spec) => getString(spec, 'serviceAccountName') + getString(spec, 'serviceAccount') !== '',
    'reference service accounts',
  ],
  [referencesSecrets, 'reference secrets'],
  [
    (spec) =>
      getObjects(spec, 'volumes').some((volume) =>
        getObjects(volume, 'projected', 'sources').some(isTokenSource),
      ),
    'use ServiceAccountToken volume projections',
  ],
];

function findMirrorPodViolation(spec: JsonObject): string | undefined {
  const [, action] = mirrorPodRestrictions.find(([isViolated]) => isViolated(spec)) ?? [];
  return action === undefined ? undefined : `a mirror pod may not ${action}`;
}

function validateMirrorPod(request: AdmissionRequest, pod: KubeObject): void {
  const violation = findMirrorPodViolation(getObject(pod, 'spec') ?? {});
  if (violation !== undefined) throw admissionForbidden(request, violation);
}

function defaultServiceAccount(spec: JsonObject): void {
  spec['serviceAccountName'] =
    getString(spec, 'serviceAccountName') || getString(spec, 'serviceAccount') || defaultName;
  spec['serviceAccount'] = spec['serviceAccountName'];
}

function applyServiceAccount(account: KubeObject, spec: JsonObject, random: () => number): void {
  const flag = 'automountServiceAccountToken';
  if (getOptionalBool(spec, flag) ?? getOptionalBool(account, flag) ?? true)
    mountToken(spec, random);
  const secrets = getObjects(account, 'imagePullSecrets');
  if (getObjects(spec, 'imagePullSecrets').length === 0 && secrets.length > 0)
    spec['imagePullSecrets'] = cloneJson([...secrets]);
}

const mountPath = '/var/run/secrets/kubernetes.io/serviceaccount';
const volumePrefix = 'kube-api-access-';

const isTokenMount = (mount: JsonObject): boolean => getString(mount, 'mountPath') === mountPath;

/** Mounts the token volume. On reinvocation it reuses the volume that it added before. */
function mountToken(spec: JsonObject, random: () => number): void {
  const unmounted = getObjects(spec, 'initContainers')
    .concat(getObjects(spec, 'containers'))
    .filter((container) => !getObjects(container, 'volumeMounts').some(isTokenMount));
  if (unmounted.length === 0) return;
  const volumes = getObjects(spec, 'volumes');
  const existingName = volumes
    .map((volume) => getString(volume, 'name'))
    .find((volumeName) => volumeName.startsWith(volumePrefix));
  const name = existingName ?? volumePrefix + nameSuffix(random);
  for (const container of unmounted)
    container['volumeMounts'] = [
      ...getObjects(container, 'volumeMounts'),
      { name, readOnly: true, mountPath },
    ];
  if (existingName === undefined) spec['volumes'] = [...volumes, accessVolume(name)];
}

/** The projected volume for in-cluster clients: the token, the CA bundle and the namespace. */
const accessVolume = (name: string): JsonObject => ({
  name,
  projected: {
    defaultMode: 0o644,
    sources: [
      { serviceAccountToken: { expirationSeconds: 3607, path: 'token' } },
      { configMap: { name: 'kube-root-ca.crt', items: [{ key: 'ca.crt', path: 'ca.crt' }] } },
      {
        downwardAPI: {
          items: [
            { path: 'namespace', fieldRef: { apiVersion: 'v1', fieldPath: 'metadata.namespace' } },
          ],
        },
      },
    ],
  },
});

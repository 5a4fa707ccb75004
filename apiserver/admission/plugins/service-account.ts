// The ServiceAccount plugin. Defaults a Pod's ServiceAccount, requires it to exist, adds its token
// volume and imagePullSecrets, and enforces its mountable Secrets.
import { isMirror } from '../../kinds/core/pod/annotations.js';
import {
  child,
  children,
  ensure,
  isSet,
  optionalFlag,
  text,
} from '../../kinds/validation/field-accessors.js';
import { quote, type ApiError } from '../../apimachinery/api-error.js';
import { cloneJson } from '../../apimachinery/json/json.js';
import type { JsonObject, KubeObject } from '../../apimachinery/kube-object.js';
import { nameSuffix } from '../../apimachinery/generate-name.js';
import { unchanged } from '../../storage/preconditions.js';
import { largeBytes, laterTurn } from '../../../runtime/scheduler/yield.js';
import { pause, type Clock } from '../../../store/index.js';
import type { AdmissionPlugin, AdmissionRequest } from '../chain.js';
import type { Lookup } from '../listers.js';
import { limitsSecrets, namesSecrets, secretNotAllowed } from './mountable-secrets.js';
import { objectOf } from '../new-object.js';
import { unexpected } from './optional/unexpected.js';
import { refusal } from '../refusal.js';

export interface AccountParts {
  readonly clock: Clock;
  readonly random: () => number;
  /** Whether the controller that creates the `default` ServiceAccounts is enabled. */
  readonly hasAccountController: boolean;
}

const accounts = { group: '', version: 'v1', plural: 'serviceaccounts' };
const usual = 'default';

export function serviceAccount(look: Lookup, deps: AccountParts): AdmissionPlugin {
  const { clock, random, hasAccountController } = deps;
  const accountOf = async (request: AdmissionRequest, spec: JsonObject): Promise<KubeObject> => {
    const { namespace = '', signal, guards } = request;
    const name = text(spec, 'serviceAccountName');
    if (name === '')
      throw refusal(request, `no service account specified for pod ${namespace}/${request.name}`);
    const path = `${namespace}/${name}`;
    let entry = await look(accounts, path);
    // The controller is going to create this ServiceAccount empty, so the Pod need not wait for it.
    // The wait can last for a whole rolling upgrade, if the leader's version lacks the controller.
    if (entry === undefined && name === usual && hasAccountController)
      return { apiVersion: 'v1', kind: 'ServiceAccount', metadata: { name, namespace } };
    for (let waits = 0; entry === undefined && name === usual && waits < waitsMax; waits++) {
      await pause(clock, waitMs, signal);
      signal.throwIfAborted();
      entry = await look(accounts, path);
    }
    if (entry === undefined) {
      const missing = `serviceaccount ${quote(name)} not found`;
      throw refusal(request, `error looking up service account ${path}: ${missing}`);
    }
    guards.push(unchanged(entry));
    if (entry.sizeBytes > largeBytes) await giveWay(request, entry.sizeBytes);
    return entry.read();
  };
  return {
    name: 'ServiceAccount',
    mutate: async (request) => {
      const pod = objectOf(request, '', 'pods');
      if (pod === undefined) return;
      if (isMirror(pod)) {
        judgeMirror(request, pod);
        return;
      }
      const spec = ensure(pod, 'spec');
      spec['serviceAccountName'] =
        text(spec, 'serviceAccountName') || text(spec, 'serviceAccount') || usual;
      spec['serviceAccount'] = spec['serviceAccountName'];
      const account = await accountOf(request, spec);
      takeFrom(account, spec, random);
      judge(account, spec, ofNewPods, (why) => refusal(request, why));
    },
    validate: async (request) => {
      const { resource, subresource, object: pod } = request;
      const isAddition =
        subresource === 'ephemeralcontainers' &&
        resource.group === '' &&
        resource.plural === 'pods';
      if (pod === undefined || !(isAddition || objectOf(request, '', 'pods') === pod)) return;
      if (isMirror(pod)) {
        if (!isAddition) judgeMirror(request, pod);
        return;
      }
      const spec = ensure(pod, 'spec');
      const account = await accountOf(request, spec);
      if (isAddition) judge(account, spec, ['ephemeralContainers'], unexpected);
      else judge(account, spec, ofNewPods, (why) => refusal(request, why));
    },
  };
}

/**
 * Yields to the event loop for a large ServiceAccount, which may list thousands of Secrets that
 * each new Pod inherits.
 */
async function giveWay({ expect, signal }: AdmissionRequest, bytes: number): Promise<void> {
  expect?.(bytes);
  await laterTurn(bytes);
  signal.throwIfAborted();
}

/** An external controller may create the `default` ServiceAccount shortly after its namespace. */
const waitMs = 100;
const waitsMax = 15;

const ofNewPods = ['initContainers', 'containers'];

function judge(
  account: KubeObject,
  spec: JsonObject,
  lists: readonly string[],
  refuse: (why: string) => ApiError,
): void {
  const why = limitsSecrets(account) ? secretNotAllowed(account, spec, lists) : undefined;
  if (why !== undefined) throw refuse(why);
}

const isTokenSource = (source: JsonObject): boolean => isSet(source, 'serviceAccountToken');

const notForMirrors: readonly (readonly [(spec: JsonObject) => boolean, string])[] = [
  [
    (spec) => text(spec, 'serviceAccountName') + text(spec, 'serviceAccount') !== '',
    'reference service accounts',
  ],
  [namesSecrets, 'reference secrets'],
  [
    (spec) =>
      children(spec, 'volumes').some((volume) =>
        children(volume, 'projected', 'sources').some(isTokenSource),
      ),
    'use ServiceAccountToken volume projections',
  ],
];

function judgeMirror(request: AdmissionRequest, pod: KubeObject): void {
  const spec = child(pod, 'spec') ?? {};
  for (const [isTrue, what] of notForMirrors)
    if (isTrue(spec)) throw refusal(request, `a mirror pod may not ${what}`);
}

function takeFrom(account: KubeObject, spec: JsonObject, random: () => number): void {
  const flag = 'automountServiceAccountToken';
  if (optionalFlag(spec, flag) ?? optionalFlag(account, flag) ?? true) mountToken(spec, random);
  const secrets = children(account, 'imagePullSecrets');
  if (children(spec, 'imagePullSecrets').length === 0 && secrets.length > 0)
    spec['imagePullSecrets'] = cloneJson([...secrets]);
}

const mountPath = '/var/run/secrets/kubernetes.io/serviceaccount';
const volumePrefix = 'kube-api-access-';

/** Mounts the token volume. On reinvocation it reuses the volume that it added before. */
function mountToken(spec: JsonObject, random: () => number): void {
  const without = ofNewPods
    .flatMap((list) => children(spec, list))
    .filter(
      (container) =>
        !children(container, 'volumeMounts').some(
          (mount) => text(mount, 'mountPath') === mountPath,
        ),
    );
  if (without.length === 0) return;
  const volumes = children(spec, 'volumes');
  const own = volumes
    .map((volume) => text(volume, 'name'))
    .find((each) => each.startsWith(volumePrefix));
  const name = own ?? volumePrefix + nameSuffix(random);
  for (const container of without)
    container['volumeMounts'] = [
      ...children(container, 'volumeMounts'),
      { name, readOnly: true, mountPath },
    ];
  if (own === undefined) spec['volumes'] = [...volumes, accessVolume(name)];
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
            {
              path: 'namespace',
              fieldRef: { apiVersion: 'v1', fieldPath: 'metadata.namespace' },
            },
          ],
        },
      },
    ],
  },
});

// Maintains the ConfigMap kube-system/extension-apiserver-authentication, from which extension API
// servers read the client CA bundle and the front proxy settings. Each server merges in its own
// values. Expired and retired CA certificates are removed.
import { X509Certificate } from 'node:crypto';
import { getStringMap } from '../apiserver/apimachinery/field-accessors.ts';
import { equalJson } from '../apiserver/apimachinery/json/json.ts';
import type { KubeObject } from '../apiserver/apimachinery/kube-object.ts';
import { pemBlocks } from '../apiserver/apimachinery/pem.ts';
import type { Incremental } from '../apiserver/apimachinery/incremental.ts';
import { caCommonName, frontProxyCaName } from '../apiserver/pki/pki.ts';
import { runIncrementally } from '../runtime/scheduler/yield.ts';
import type { ControllerContext } from './framework/types.ts';
import { loopbackIdentity } from './framework/client.ts';
import type { ListerReconciler } from './framework/reconcile/reconciler.ts';
import { update } from './framework/reconcile/writes.ts';
import { ensurePerNamespace } from './namespace/ensure-per-namespace.ts';

type Data = Readonly<Record<string, string>>;

const configMapRef = { namespace: 'kube-system', name: 'extension-apiserver-authentication' };

export const buildAuthenticationConfigMap = (data: Data): KubeObject => ({
  kind: 'ConfigMap',
  apiVersion: 'v1',
  metadata: configMapRef,
  data: { ...data },
});

export function createAuthenticationTrust({
  clock,
  signal,
  rootCa,
}: ControllerContext): ListerReconciler | undefined {
  if (rootCa === undefined) return undefined;
  return ensurePerNamespace({
    kind: 'ConfigMap',
    name: configMapRef.name,
    onlyIn: configMapRef.namespace,
    identity: loopbackIdentity('kube-apiserver'),
    subscribe: (enqueueAll) => rootCa.onChange(enqueueAll),
    build: () => buildAuthenticationConfigMap(rootCa.authenticationInfo),
    correct: async (found) => {
      const stored = getStringMap(found, 'data');
      const merging = mergeAuthenticationInfo(stored, rootCa.authenticationInfo, clock.now());
      const data = await runIncrementally(merging, signal);
      return equalJson(found['data'] ?? {}, data) ? undefined : update({ ...found, data });
    },
  });
}

const caBundleKeys = ['client-ca-file', 'requestheader-client-ca-file'];
const listKeys = ['username', 'uid', 'group']
  .map((name) => `requestheader-${name}-headers`)
  .concat('requestheader-extra-headers-prefix', 'requestheader-allowed-names');

/**
 * Limits on the work per step and per list, because a client with write access can put a megabyte
 * in the ConfigMap.
 */
const certificatesPerStep = 100;
const maxListLength = 64 * 1024;

/**
 * Returns the union of the stored and the local data. The header and name lists are JSON arrays.
 */
export function* mergeAuthenticationInfo(
  stored: Data,
  own: Data,
  nowMs: number,
): Incremental<Data> {
  const data: Record<string, string> = {};
  for (const name of [...caBundleKeys, ...listKeys]) {
    const values = [stored[name] ?? [], own[name] ?? []].flat();
    if (values.length > 0)
      data[name] = caBundleKeys.includes(name)
        ? yield* mergeCaBundles(values, own[name] ?? '', nowMs)
        : mergeLists(values.filter(({ length }) => length <= maxListLength));
  }
  return data;
}

function* mergeCaBundles(
  values: readonly string[],
  own: string,
  nowMs: number,
): Incremental<string> {
  const found = new Set<string>();
  let count = 0;
  for (const text of values)
    for (const block of pemBlocks(text)) {
      if (++count % certificatesPerStep === 0) yield;
      const pem = `${block.text}\n`;
      if (!found.has(pem) && shouldKeepCertificate(pem, own, nowMs)) found.add(pem);
    }
  return [...found].join('');
}

/**
 * Returns true unless the certificate is invalid, expired or retired. Every server knows all of the
 * cluster's own CAs, so one with that subject that is missing from `own` has been retired.
 */
function shouldKeepCertificate(pem: string, own: string, nowMs: number): boolean {
  try {
    const { subject, validTo } = new X509Certificate(pem);
    const isGenerated = [caCommonName, frontProxyCaName].some((name) => subject === `CN=${name}`);
    const isWithdrawn = isGenerated && !own.includes(pem.trimEnd());
    return !isWithdrawn && Date.parse(validTo) > nowMs;
  } catch {
    return false;
  }
}

function mergeLists(values: readonly string[]): string {
  const items = values.flatMap((text) => {
    try {
      const list: unknown = JSON.parse(text);
      return Array.isArray(list) ? list.filter((item) => typeof item === 'string') : [];
    } catch {
      return [];
    }
  });
  return JSON.stringify([...new Set(items)]);
}

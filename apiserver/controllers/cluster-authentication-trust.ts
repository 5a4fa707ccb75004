// Maintains the ConfigMap kube-system/extension-apiserver-authentication, from which extension API
// servers read the client CA bundle and the front proxy settings. Each server merges in its own
// values. Expired and retired CA certificates are removed.
import { X509Certificate } from 'node:crypto';
import { cacheOf } from '../rest/rest-deps.js';
import { textMap } from '../kinds/validation/field-accessors.js';
import { equalJson } from '../apimachinery/json/json.js';
import type { KubeObject } from '../apimachinery/kube-object.js';
import { pemBlocks } from '../apimachinery/pem.js';
import type { Steps } from '../apimachinery/incremental.js';
import { authorityName } from '../pki/pki.js';
import { inform } from '../storage/informer.js';
import { inLaterTurns } from '../../runtime/scheduler/yield.js';
import type { ControllerContext } from './framework/types.js';
import { ownClient, unlessGone } from './framework/client.js';
import { endWith } from './framework/leader-election.js';
import { WorkQueue } from './framework/work-queue.js';

type Data = Readonly<Record<string, string>>;

const place = { namespace: 'kube-system', name: 'extension-apiserver-authentication' };
const path = `${place.namespace}/${place.name}`;

export const authenticationMap = (data: Data): KubeObject => ({
  kind: 'ConfigMap',
  apiVersion: 'v1',
  metadata: place,
  data: { ...data },
});

export async function startAuthenticationInfo(context: ControllerContext): Promise<void> {
  const { rest, clock, signal, rootCa } = context;
  const maps = rest.catalog.find('', 'v1', 'configmaps');
  if (rootCa === undefined || maps === undefined) return;
  const client = ownClient(rest, 'kube-apiserver');
  const look = async (): Promise<void> => {
    const found = await cacheOf(rest, maps).get(path, { type: 'any' });
    if (found === undefined) {
      await unlessGone(client.create(authenticationMap(rootCa.authenticationInfo)));
      return;
    }
    const map = found.read();
    const known = combined(textMap(map, 'data'), rootCa.authenticationInfo, clock.now());
    const data = await inLaterTurns(known, signal);
    // After a conflict, the other writer's change triggers another reconcile.
    if (!equalJson(map['data'] ?? {}, data)) await unlessGone(client.update({ ...map, data }));
  };
  const queue = new WorkQueue(look, context);
  const again = (): void => {
    queue.add(path, path);
  };
  endWith(signal, rootCa.onChange(again));
  await inform({
    ...context,
    cache: () => cacheOf(rest, maps),
    tell: (change) => {
      if (change.path === path) again();
    },
  }).synced;
  again();
}

const certificates = ['client-ca-file', 'requestheader-client-ca-file'];
const lists = ['username', 'uid', 'group']
  .map((name) => `requestheader-${name}-headers`)
  .concat('requestheader-extra-headers-prefix', 'requestheader-allowed-names');

/**
 * Limits on the work per step and per list, because a client with write access can put a megabyte
 * in the ConfigMap.
 */
const certificatesPerStep = 100;
const listLengthMax = 64 * 1024;

/**
 * Returns the union of the stored and the local data. The header and name lists are JSON arrays.
 */
export function* combined(there: Data, own: Data, nowMs: number): Steps<Data> {
  const data: Record<string, string> = {};
  for (const name of [...certificates, ...lists]) {
    const texts = [there[name] ?? [], own[name] ?? []].flat();
    if (texts.length > 0)
      data[name] = certificates.includes(name)
        ? yield* certificatesOf(texts, own[name] ?? '', nowMs)
        : listOf(texts.filter(({ length }) => length <= listLengthMax));
  }
  return data;
}

function* certificatesOf(texts: readonly string[], own: string, nowMs: number): Steps<string> {
  const found = new Set<string>();
  let looked = 0;
  for (const text of texts)
    for (const block of pemBlocks(text)) {
      if (++looked % certificatesPerStep === 0) yield;
      const pem = `${block.text}\n`;
      if (!found.has(pem) && isGood(pem, own, nowMs)) found.add(pem);
    }
  return [...found].join('');
}

/**
 * Returns true unless the certificate is invalid, expired or retired. Every server knows all of the
 * cluster's own CAs, so one with that subject that is missing from `own` has been retired.
 */
function isGood(pem: string, own: string, nowMs: number): boolean {
  try {
    const { subject, validTo } = new X509Certificate(pem);
    const isWithdrawn = subject === `CN=${authorityName}` && !own.includes(pem.trimEnd());
    return !isWithdrawn && Date.parse(validTo) > nowMs;
  } catch {
    return false;
  }
}

function listOf(texts: readonly string[]): string {
  const items = texts.flatMap((text) => {
    try {
      const list: unknown = JSON.parse(text);
      return Array.isArray(list) ? list.filter((item) => typeof item === 'string') : [];
    } catch {
      return [];
    }
  });
  return JSON.stringify([...new Set(items)]);
}

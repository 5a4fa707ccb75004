// Finds out whether the server would create an object once the live one is deleted. A dry run alone
// cannot tell, because the live object still holds its name, its allocations and its part of a quota.
import { getQuotaEvaluator } from '../../apiserver/admission/plugins/resource-quota/evaluators.ts';
import { ObjectUsage, readQuota } from '../../apiserver/admission/plugins/resource-quota/quota.ts';
import {
  getInt,
  getObjects,
  getString,
  getStrings,
} from '../../apiserver/apimachinery/field-accessors.ts';
import { cloneJson } from '../../apiserver/apimachinery/json/json.ts';
import { parseApiVersion, type KubeObject } from '../../apiserver/apimachinery/kube-object.ts';
import { parseQuantity } from '../../apiserver/apimachinery/quantity.ts';
import { podDefaults } from '../../apiserver/kinds/core/pod/defaults.ts';
import * as svc from '../../apiserver/kinds/core/service/type-predicates.ts';
import { ServerError, type ApiClient } from '../api-client.ts';
import { HttpEndpoint, type ObjectEndpoint } from '../object-endpoint.ts';
import type { ServedResource } from '../rest-mapper.ts';

export interface ReplacementContext {
  readonly client: ApiClient;
  readonly endpoint: ObjectEndpoint;
  readonly resource: ServedResource;
  readonly path: string;
}

/** kube-apiserver has no reason code for this error. */
export const isOverQuota = (error: unknown): boolean =>
  error instanceof ServerError && error.code === 403 && error.message.includes('exceeded quota: ');

/**
 * Rejects with the server's error unless the live object is all that prevents the creation. The
 * server stops at the first step that fails: allocation, validation, admission, quota and the name.
 */
export async function checkReplacement(
  context: ReplacementContext,
  live: KubeObject,
  replacement: KubeObject,
): Promise<void> {
  let refusal = await findRefusal(context, replacement);
  const isService = live.apiVersion === 'v1' && live.kind === 'Service';
  if (isService && refusal?.message.includes('is already allocated') === true)
    refusal = await findRefusal(context, withoutAllocationsOf(live, replacement));
  if (refusal === undefined || refusal.status?.reason === 'AlreadyExists') return;
  if (isOverQuota(refusal) && (await fitsQuotas(context, live, replacement, refusal))) return;
  throw refusal;
}

async function findRefusal(
  { client, endpoint, path }: ReplacementContext,
  object: KubeObject,
): Promise<ServerError | undefined> {
  const dryRun = new HttpEndpoint(client, path, {
    ...endpoint.options,
    dryRun: 'server',
    // The real creation repeats the warnings.
    onWarning: () => undefined,
  });
  try {
    await dryRun.create(object);
    return undefined;
  } catch (error) {
    if (error instanceof ServerError) return error;
    throw error;
  }
}

/**
 * Returns a copy of a Service that does not ask for the addresses and node ports of the live one. A
 * request that is a mistake in itself stays, so that the server reports it.
 */
function withoutAllocationsOf(live: KubeObject, service: KubeObject): KubeObject {
  const copy = cloneJson(service);
  const spec = svc.getServiceSpec(copy);
  const liveSpec = svc.getServiceSpec(live);

  const addresses = [getString(spec, 'clusterIP'), ...getStrings(spec, 'clusterIPs')];
  const liveAddresses = svc.isHeadless(liveSpec) ? [] : getStrings(liveSpec, 'clusterIPs');
  if (addresses.every((address) => liveAddresses.includes(address))) {
    delete spec['clusterIP'];
    delete spec['clusterIPs'];
  }

  if (getString(spec, 'type') !== 'NodePort' && !svc.isLoadBalancer(spec)) return copy;
  const released = new Set([
    ...svc.getNodePorts(liveSpec),
    getInt(liveSpec, 'healthCheckNodePort'),
  ]);
  const ports = getObjects(spec, 'ports');
  for (const { port, nodePort } of ports) {
    if (typeof nodePort !== 'number' || !released.delete(nodePort)) continue;
    // In a new Service, only ports with the same number may share a node port.
    for (const other of ports)
      if (other['port'] === port && other['nodePort'] === nodePort) delete other['nodePort'];
  }
  if (svc.hasHealthCheckPort(spec) && released.has(getInt(spec, 'healthCheckNodePort')))
    delete spec['healthCheckNodePort'];
  return copy;
}

/** A Pod that is being deleted may no longer be charged, so it counts as releasing nothing. */
const afterGracePeriodsMs = Number.MAX_SAFE_INTEGER;

/** Checks every quota of the namespace, because a refusal names only the first. */
async function fitsQuotas(
  { client, resource }: ReplacementContext,
  live: KubeObject,
  replacement: KubeObject,
  refusal: ServerError,
): Promise<boolean> {
  const { group } = parseApiVersion(resource.groupVersion);
  const evaluator = getQuotaEvaluator({
    group,
    plural: resource.plural,
    scope: 'Namespaced',
    virtual: false,
  });
  if (evaluator === undefined) return false;
  const oldUsage = new ObjectUsage(evaluator, live, afterGracePeriodsMs);
  // A Pod's limits are the defaults of its requests.
  const defaulted = cloneJson(replacement);
  if (group === '' && resource.plural === 'pods') podDefaults(defaulted);
  const newUsage = new ObjectUsage(evaluator, defaulted, afterGracePeriodsMs);
  // The server's figures also include what admission has added, but only for the first quota.
  const requested = /requested: (\S+), /.exec(refusal.message)?.[1] ?? '';
  for (const [, name = '', text] of requested.matchAll(/([^,=]+)=([^,]+)/g)) {
    const quantity = parseQuantity(text);
    if (quantity !== undefined) newUsage.usage.set(name, quantity);
  }
  const path = `/api/v1/namespaces/${live.metadata.namespace ?? ''}/resourcequotas`;
  // Safe because the server responds with a list.
  const { items } = (await client.json({ path })) as { items: KubeObject[] };
  return items.map(readQuota).every((quota) =>
    [...newUsage.forQuota(quota)].every(([name, { nano: needed }]) => {
      const limit = quota.hard.get(name)?.nano;
      const used = quota.used.get(name)?.nano ?? 0n;
      const released = oldUsage.forQuota(quota).get(name)?.nano ?? 0n;
      return limit === undefined || needed === 0n || used - released + needed <= limit;
    }),
  );
}

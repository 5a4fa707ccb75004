// Reads and updates what an earlier start has stored for the Service flags. As in kube-apiserver's
// default ServiceCIDR controller, a range of the second IP family is added, and no range is replaced.
import type { ApiDeps } from '../api-deps.ts';
import { getObject, getString, getStrings } from '../apimachinery/field-accessors.ts';
import { equalJson } from '../apimachinery/json/json.ts';
import type { JsonObject } from '../apimachinery/kube-object.ts';
import { listKeySuffixes } from '../storage/allocations.ts';
import { UnreadableValue } from '../storage/decryption-state.ts';
import { nodePortKeyPrefix } from '../storage/node-port-bitmap.ts';

const name = 'kubernetes';
const defaultService = { group: '', kind: 'Service', namespace: 'default' };
const defaultCidr = { group: 'networking.k8s.io', kind: 'ServiceCIDR', namespace: undefined };

type DefaultObject = typeof defaultService | typeof defaultCidr;

/** Returns the ranges of the default ServiceCIDR afterwards, or undefined if there is none. */
export async function extendServiceRanges(
  deps: ApiDeps,
  ranges: readonly string[],
): Promise<readonly string[] | undefined> {
  const spec = await readSpec(deps, defaultCidr);
  const stored = spec && getStrings(spec, 'cidrs');
  const storage = findStorage(deps, defaultCidr);
  if (!storage || ranges.length < 2 || stored?.join() !== ranges[0]) return stored;
  // This writes to storage directly, because admission is not ready yet.
  const location = storage.locate(undefined, name);
  await storage.guaranteedUpdate(location, { isDryRun: false }, ({ object }) => {
    // Another server may have added a range meanwhile.
    if (!equalJson(object['spec'] ?? {}, spec ?? {}))
      return { type: 'unchanged', preconditions: [] };
    return { type: 'put', object: { ...object, spec: { cidrs: [...ranges] } }, preconditions: [] };
  });
  const updated = await readSpec(deps, defaultCidr);
  return updated && getStrings(updated, 'cidrs');
}

/** Returns the address of the `kubernetes` Service, or undefined if there is none. */
export async function readServiceIp(deps: ApiDeps): Promise<string | undefined> {
  const spec = await readSpec(deps, defaultService);
  return spec && getString(spec, 'clusterIP');
}

/** Returns the allocated node ports that are outside a range. */
export async function listNodePortsOutside(
  { store, layout }: ApiDeps,
  [first, last]: readonly [number, number],
): Promise<readonly number[]> {
  const ports = [...(await listKeySuffixes(store, layout.root + nodePortKeyPrefix))].map(Number);
  return ports.filter((port) => port < first || port > last);
}

function findStorage({ resources, storage }: ApiDeps, { group, kind }: DefaultObject) {
  const resource = resources.findKind(group, 'v1', kind);
  return resource && storage.for(resource);
}

/** Returns undefined if the object is missing or cannot be decrypted. */
async function readSpec(deps: ApiDeps, object: DefaultObject): Promise<JsonObject | undefined> {
  const entry = await findStorage(deps, object)?.get(object.namespace, name, { type: 'fresh' });
  try {
    return entry && getObject(entry.parse(), 'spec');
  } catch (error) {
    if (error instanceof UnreadableValue) return undefined;
    throw error;
  }
}

// Converts objects between API versions for admission. Unlike conversion for reads, it does not
// prune unknown fields of a custom resource: the object may be converted back, and the storage
// version may define those fields.
import { cloneJson } from '../apimachinery/json/json.ts';
import { apiVersionOf, type KubeObject } from '../apimachinery/kube-object.ts';
import { fairnessKey } from '../apimachinery/user-info.ts';
import type { AdmissionRequest } from './chain.ts';
import type { ResourceRegistry } from '../kinds/resource-registry.ts';
import type { Resource } from '../kinds/resource.ts';

/**
 * Returns a function that lists the equivalent resources: other versions with the same storage
 * path. It includes versions that are no longer served, because a webhook rule may still name one.
 */
export function equivalentResourceMapper(
  resources: ResourceRegistry,
): (resource: Resource) => readonly Resource[] {
  // Each write asks once for every webhook and policy that does not name its resource.
  const cache = new WeakMap<Resource, { generation: number; served: readonly Resource[] }>();
  return (resource) => {
    const { generation } = resources;
    let cached = cache.get(resource);
    if (cached === undefined || cached.generation !== generation) {
      const served = resources.all().filter((other) => isEquivalent(other, resource));
      cached = { generation, served };
      cache.set(resource, cached);
    }
    return resource.unserved ? [...cached.served, ...resource.unserved()] : cached.served;
  };
}

const isEquivalent = (other: Resource, resource: Resource): boolean =>
  other !== resource &&
  !other.virtual &&
  other.storage.path === resource.storage.path &&
  other.plural === resource.plural;

export type VersionedObjects = Pick<AdmissionRequest, 'object' | 'oldObject'>;

/** Returns the request's objects as a webhook or policy sees them, in the version that it matched. */
export async function convertRequestObjects(
  request: AdmissionRequest,
  matched: Resource,
): Promise<VersionedObjects> {
  const { operation, resource, object, oldObject } = request;
  if (operation === 'CONNECT' && object !== undefined) {
    // The options of a connection have empty metadata only for the built-in plugins.
    const options = { ...object };
    Reflect.deleteProperty(options, 'metadata');
    return { object: options, oldObject };
  }
  return {
    object: object && (await convertForAdmission(object, resource, matched, request)),
    oldObject: oldObject && (await convertForAdmission(oldObject, resource, matched, request)),
  };
}

export async function convertForAdmission(
  object: KubeObject,
  from: Resource,
  to: Resource,
  { user }: Pick<AdmissionRequest, 'user'>,
): Promise<KubeObject> {
  // Subresource kinds such as Scale and Binding do not share the versions of their parent resource.
  if (from === to || object.kind !== from.kind) return object;
  const apiVersion = apiVersionOf(to.group, to.version);
  const converter = from.converter ?? to.converter;
  if (converter !== undefined) {
    const [converted = object] = await converter.convert([object], apiVersion, {
      fairnessKey: fairnessKey(user),
      keepsUnknown: true,
    });
    return converted;
  }
  if (from.isCustom === true) return { ...cloneJson(object), apiVersion };
  const stored = from.storage.conversion?.toStored(object) ?? cloneJson(object);
  const converted = to.storage.conversion?.fromStored(stored, Infinity) ?? stored;
  converted.apiVersion = apiVersion;
  return converted;
}

// Builds the managedFields that kube-apiserver's initial objects have. An object without them is not
// tracked until its first apply, so a conflict could not name the manager of a later change.
//
// Startup loads no schema, so this file knows the few types of the initial objects itself. The
// history `managers of the initial objects` compares the result with kube-apiserver.
import {
  isJsonObject,
  type Json,
  type JsonObject,
  type KubeObject,
} from '../apimachinery/kube-object.ts';

const apfManager = 'api-priority-and-fairness-config-producer-v1';

const managersByKind: Readonly<Record<string, string>> = {
  APIService: 'kube-apiserver',
  ClusterRole: 'kube-apiserver',
  ClusterRoleBinding: 'kube-apiserver',
  ConfigMap: 'kube-apiserver',
  EndpointSlice: 'kube-apiserver',
  Endpoints: 'kube-apiserver',
  FlowSchema: apfManager,
  Namespace: 'kube-apiserver',
  PriorityClass: 'kube-apiserver',
  PriorityLevelConfiguration: apfManager,
  Role: 'kube-apiserver',
  RoleBinding: 'kube-apiserver',
  Service: 'kube-apiserver',
  ServiceCIDR: 'kube-apiserver',
};

/** The server sets these after it has recorded the manager, or they identify the object. */
const unownedPaths = new Set([
  'apiVersion',
  'kind',
  'metadata.finalizers',
  'metadata.name',
  'metadata.namespace',
  'spec.clusterIPs',
  'spec.finalizers',
  'spec.ipFamilies',
  'status',
]);
/** These structs always exist in Go, so a create adds only their fields. */
const permanentStructs = new Set(['metadata', 'spec', 'spec.priorityLevelConfiguration']);

/** Returns undefined for a kind that only controllers and the simulation create. */
export function initialManagedFields(object: KubeObject, now: string): JsonObject[] | undefined {
  const { apiVersion, kind, metadata } = object;
  const isRootCa = kind === 'ConfigMap' && metadata.name === 'kube-root-ca.crt';
  const manager = isRootCa ? 'kube-controller-manager' : managersByKind[kind];
  if (manager === undefined) return undefined;
  // The rules of an aggregated ClusterRole belong to the controller that collects them.
  const owned = object['aggregationRule'] === undefined ? object : { ...object, rules: null };
  const fieldsV1 = fieldsOf(owned, '');
  return [
    { manager, operation: 'Update', apiVersion, time: now, fieldsType: 'FieldsV1', fieldsV1 },
  ];
}

function fieldsOf(object: JsonObject, prefix: string): JsonObject {
  const fields: JsonObject = {};
  for (const name of Object.keys(object).sort()) {
    const path = `${prefix}${name}`;
    const node = unownedPaths.has(path) ? undefined : fieldSetOf(object[name] ?? null, path);
    if (node !== undefined) fields[`f:${name}`] = node;
  }
  return fields;
}

function fieldSetOf(value: Json, path: string): JsonObject | undefined {
  if (value === null) return undefined;
  if (path === 'spec.ports' && Array.isArray(value)) {
    const ports = value.filter(isJsonObject).map((item): [string, Json] => {
      const key = JSON.stringify({ port: item['port'], protocol: item['protocol'] });
      return [`k:${key}`, { '.': {}, ...fieldsOf(item, `${path}.`) }];
    });
    return { '.': {}, ...Object.fromEntries(ports) };
  }
  // All other lists are atomic, and so is a binding's roleRef.
  if (!isJsonObject(value) || path === 'roleRef') return {};
  const fields = fieldsOf(value, `${path}.`);
  if (!permanentStructs.has(path)) return { '.': {}, ...fields };
  return Object.keys(fields).length === 0 ? undefined : fields;
}

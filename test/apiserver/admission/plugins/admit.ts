// Runs one admission plugin without a server, so that a table can try each of its conditions.
import { AdmissionChain } from '../../../../apiserver/admission/chain.js';
import { ApiError } from '../../../../apiserver/apimachinery/api-error.js';
import { userOf } from '../../auth/attributes.js';

/** Returns the lookups of a plugin for objects by `PLURAL/[NAMESPACE/]NAME`. */
export function lookupsOf(objects) {
  function entryOf(key) {
    const read = () => structuredClone({ metadata: {}, ...objects[key] });
    const { metadata } = read();
    return { key, read, parse: read, metadata, labels: metadata.labels ?? {} };
  }
  return {
    getEntry: ({ plural }, path) => objects[`${plural}/${path}`] && entryOf(`${plural}/${path}`),
    listObjects: ({ plural }) => ({
      entries: Object.keys(objects)
        .filter((key) => key.startsWith(`${plural}/`))
        .map(entryOf),
    }),
  };
}

/** Returns an authorizer that allows only these `VERB PLURAL.GROUP[/SUBRESOURCE] [NAMESPACE/]NAME`. */
export const permitting = (...permissions) => ({
  authorize({ verb, resource: { group, plural, subresource, namespace, name } }) {
    const resource = `${plural}${group && `.${group}`}${subresource && `/${subresource}`}`;
    const allowed = permissions.includes(
      `${verb} ${resource} ${namespace && `${namespace}/`}${name}`,
    );
    return { allowed, reason: '' };
  },
});

/**
 * Resolves to `admitted`, or to the message of the denial. It changes `fields.object` in place.
 *
 * @param line `OPERATION PLURAL[.GROUP][/SUBRESOURCE]`
 */
export async function admit(plugins, line, fields = {}) {
  const [operation, qualified, subresource] = line.split(/[ /]/);
  const [plural, ...group] = qualified.split('.');
  for (const object of [fields.object, fields.oldObject]) if (object) object.metadata ??= {};
  const request = {
    operation,
    resource: { group: group.join('.'), version: 'v1', plural, kind: plural, scope: 'Namespaced' },
    subresource,
    namespace: 'shop',
    name: 'a',
    user: userOf('anna'),
    preconditions: [],
    signal: new AbortController().signal,
    warn: () => undefined,
    ...fields,
  };
  const chain = new AdmissionChain([plugins].flat());
  try {
    await chain.mutate(request);
    await chain.validate(request);
    return 'admitted';
  } catch (error) {
    if (error instanceof ApiError) return error.message;
    throw error;
  }
}

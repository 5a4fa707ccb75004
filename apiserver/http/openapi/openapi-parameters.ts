// The parameters of API operations, by verb. Clients look some of them up by name: kubectl uses
// server-side validation and dry run only if PATCH lists `fieldValidation` and `dryRun`.

export interface Parameter {
  readonly name: string;
  readonly in: 'path' | 'query';
  readonly type: 'string' | 'integer' | 'boolean';
  readonly description: string;
}

const query = (name: string, type: Parameter['type'], description: string): Parameter => ({
  name,
  in: 'query',
  type,
  description,
});

const path = (name: string, description: string): Parameter => ({
  ...query(name, 'string', description),
  in: 'path',
});

const parameters = [
  path('name', 'Name of the object.'),
  path('namespace', 'Namespace of the object or collection.'),
  path('path', 'Remainder of the URL path, forwarded unchanged.'),
  query('pretty', 'string', 'If "true", the response is pretty-printed.'),
  query(
    'allowWatchBookmarks',
    'boolean',
    'Lets a watch send BOOKMARK events, which carry only a resourceVersion to resume from.',
  ),
  query('continue', 'string', 'Continue token from the previous page of the same list.'),
  query(
    'fieldSelector',
    'string',
    'A selector to restrict the list of returned objects by their fields.',
  ),
  query(
    'labelSelector',
    'string',
    'A selector to restrict the list of returned objects by their labels.',
  ),
  query(
    'limit',
    'integer',
    'Maximum number of objects per page. If more exist, the response has a continue token.',
  ),
  query(
    'resourceVersion',
    'string',
    'For a list, the version of the data to return (see resourceVersionMatch). For a watch, the version to start from.',
  ),
  query(
    'resourceVersionMatch',
    'string',
    'How resourceVersion applies to a list: Exact or NotOlderThan.',
  ),
  query(
    'sendInitialEvents',
    'boolean',
    'Starts a watch with an ADDED event for every existing object, followed by an annotated BOOKMARK.',
  ),
  query('timeoutSeconds', 'integer', 'Timeout for the call in seconds, regardless of activity.'),
  query(
    'watch',
    'boolean',
    'Watch for changes to the described resources instead of listing them: a stream of events from resourceVersion on.',
  ),
  query('dryRun', 'string', 'If "All", the request is fully processed but not persisted.'),
  query(
    'fieldManager',
    'string',
    'Name of the actor making the change, at most 128 printable characters. Required for apply requests.',
  ),
  query(
    'fieldValidation',
    'string',
    'How to handle unknown and duplicate fields: Ignore, Warn (the default) or Strict.',
  ),
  query('force', 'boolean', 'Lets an apply take over fields owned by other field managers.'),
  query(
    'gracePeriodSeconds',
    'integer',
    'Grace period in seconds before the object is deleted. 0 deletes it immediately.',
  ),
  query(
    'ignoreStoreReadErrorWithClusterBreakingPotential',
    'boolean',
    'Deletes an object that can no longer be read, ignoring its finalizers.',
  ),
  query('orphanDependents', 'boolean', 'Deprecated: use propagationPolicy.'),
  query(
    'propagationPolicy',
    'string',
    'How dependents are garbage-collected: Orphan, Background or Foreground.',
  ),
];
const parametersByName = new Map(parameters.map((parameter) => [parameter.name, parameter]));

const listParameters = [
  'fieldSelector',
  'labelSelector',
  'limit',
  'continue',
  'resourceVersion',
  'resourceVersionMatch',
  'sendInitialEvents',
  'timeoutSeconds',
];
const writeParameters = ['dryRun', 'fieldManager', 'fieldValidation'];
const deleteParameters = [
  'dryRun',
  'gracePeriodSeconds',
  'ignoreStoreReadErrorWithClusterBreakingPotential',
  'orphanDependents',
  'propagationPolicy',
];

const namesByAction: Readonly<Record<string, readonly string[]>> = {
  list: ['allowWatchBookmarks', ...listParameters, 'watch'],
  post: writeParameters,
  put: writeParameters,
  patch: [...writeParameters, 'force'],
  delete: deleteParameters,
  deletecollection: [...deleteParameters, ...listParameters],
};

const noParameters: readonly Parameter[] = [];

const parametersByAction: ReadonlyMap<string, readonly Parameter[]> = new Map(
  Object.entries(namesByAction).map(([action, names]) => [
    action,
    parametersNamed([...new Set(names)].sort()),
  ]),
);

/**
 * Returns the query parameters of an `x-kubernetes-action`, sorted by name. Each call returns the
 * same array.
 */
export const queryParameters = (action: string): readonly Parameter[] =>
  parametersByAction.get(action) ?? noParameters;

/** Throws if a name is unknown. */
export function parametersNamed(names: readonly string[]): readonly Parameter[] {
  return names.map((name) => {
    const parameter = parametersByName.get(name);
    if (parameter === undefined) throw new Error(`unknown OpenAPI parameter ${name}`);
    return parameter;
  });
}

// Detects options that a method of a client ignores. JavaScript callers have no
// compiler to catch a misspelled or misplaced option.
import { badRequest } from '../apimachinery/api-error.js';

const call = ['signal', 'onWarning'];
const selectors = ['labelSelector', 'fieldSelector'];
const read = [...call, 'resourceVersion'];
const list = [...read, ...selectors, 'resourceVersionMatch', 'limit', 'continue', 'timeoutSeconds'];
const write = [...call, 'dryRun', 'fieldManager', 'fieldValidation'];
const deletion = [
  ...call,
  'dryRun',
  'gracePeriodSeconds',
  'propagationPolicy',
  'orphanDependents',
  'preconditions',
];

/** Includes the API parameters that the types leave out but that the client passes on. */
const knownOptions = {
  get: new Set([...read, 'subresource']),
  list: new Set(list),
  watch: new Set([...list, 'allowWatchBookmarks', 'sendInitialEvents']),
  create: new Set(write),
  update: new Set([...write, 'subresource']),
  patch: new Set([...write, 'type', 'force', 'subresource']),
  change: new Set([...write, 'subresource']),
  apply: new Set([...write, 'force', 'subresource']),
  delete: new Set(deletion),
  deleteCollection: new Set([...deletion, ...selectors]),
};

export type ClientMethod = keyof typeof knownOptions;

const findUnknownOptions = (method: ClientMethod, options: object): string[] =>
  Object.keys(options).filter(
    (name) => !knownOptions[method].has(name) && Reflect.get(options, name) !== undefined,
  );

export function rejectUnknownOptions(method: ClientMethod, options: object): void {
  const [name] = findUnknownOptions(method, options);
  if (name !== undefined)
    throw badRequest(`client.${method}() does not take ${JSON.stringify(name)}`);
}

const reported = new Set<string>();

/**
 * Reports each unknown option to `onWarning`, and once per process as a Node.js warning, because
 * most callers pass no `onWarning`.
 */
export function warnAboutUnknownOptions(
  method: ClientMethod,
  options: { readonly onWarning?: ((text: string) => void) | undefined },
): void {
  for (const name of findUnknownOptions(method, options)) {
    const message = `client.${method}() ignores the unknown option ${JSON.stringify(name)}`;
    options.onWarning?.(message);
    if (reported.has(message)) continue;
    reported.add(message);
    process.emitWarning(message, { type: 'FrontdeskWarning', code: 'FRONTDESK_UNKNOWN_OPTION' });
  }
}

// Reconstructs the kubectl command behind a request, and the output that it prints. kubectl is
// recognized by its User-Agent, and most subcommands by their field manager.
import { shellQuote } from '../../../apimachinery/shell-quote.js';
import { isInteractive, clientNameOf } from './client-kinds.js';
import { kindOf, nameOf, typeOf } from './format.js';
import type { RequestRecord } from '../state/records.js';

/** Some kinds can only be created from a file, and others need more arguments than a name. */
function createCommand(object: string): string {
  if (/^(?:pod|service|replicaset|daemonset|statefulset) /.test(object)) return 'create -f …';
  if (/^(?:deployment|job|cronjob) /.test(object)) return `create ${object} --image=…`;
  return `create ${object.replace(/^secret /, 'secret … ')}`;
}

/** Commands by the `fieldManager` query parameter. */
const byFieldManager: Readonly<Record<string, (object: string, name: string) => string>> = {
  'kubectl-client-side-apply': () => 'apply -f …',
  'kubectl-create': createCommand,
  'kubectl-run': (_, name) => `run ${name} --image=…`,
  'kubectl-expose': (_, name) => `expose … --name=${name}`,
  'kubectl-replace': () => 'replace -f …',
  'kubectl-edit': (object) => `edit ${object}`,
  'kubectl-patch': (object) => `patch ${object} -p …`,
  'kubectl-label': (object) => `label ${object} …`,
  'kubectl-annotate': (object) => `annotate ${object} …`,
  'kubectl-set': (object) => `set image ${object} …`,
  'kubectl-rollout': (object) => `rollout restart ${object}`,
  'kubectl-autoscale': (object) => `autoscale ${object} …`,
  'kubectl-taint': (object) => `taint ${object} …`,
};

const byVerb: Readonly<Record<string, (object: string, plural: string) => string>> = {
  create: () => 'create -f …',
  update: () => 'replace -f …',
  patch: (object) => `patch ${object} -p …`,
  delete: (object) => `delete ${object}`,
  deletecollection: (_, plural) => `delete ${plural} --all`,
  get: (object) => `get ${object}`,
  list: (_, plural) => `get ${plural}`,
  watch: (_, plural) => `get ${plural} --watch`,
};

const getFieldManager = (path: string): string =>
  new URLSearchParams(path.split('?')[1] ?? '').get('fieldManager') ?? '';
const isScale = (path: string): boolean => /\/scale(?:\?|$)/.test(path);

export function formatCommand(request: RequestRecord): string {
  const { agent, verb, plural, namespace, path, method } = request;
  // Quote the name, because role names can contain any character and users paste this command into
  // a shell.
  const name = shellQuote(nameOf(request));
  const [address = ''] = path.split('?');
  if (!isInteractive(request) || clientNameOf(agent) !== 'kubectl') return `${method} ${address}`;
  const object = `${kindOf(plural).toLowerCase()}${name === '' ? '' : ` ${name}`}`;
  const namespaceFlag =
    namespace === '' || namespace === 'default' ? '' : ` -n ${shellQuote(namespace)}`;
  if (isScale(path)) return `kubectl scale ${object} --replicas=…${namespaceFlag}`;
  const manager = getFieldManager(path);
  if (verb === 'patch' && manager === 'kubectl') return 'kubectl apply --server-side -f …';
  const args = byFieldManager[manager]?.(object, name) ?? byVerb[verb]?.(object, plural) ?? verb;
  return `kubectl ${args}${namespaceFlag}`;
}

/** The past-tense verb that kubectl prints, by field manager. */
const resultByFieldManager: Readonly<Record<string, string>> = {
  'kubectl-annotate': 'annotated',
  'kubectl-autoscale': 'autoscaled',
  'kubectl-edit': 'edited',
  'kubectl-expose': 'exposed',
  'kubectl-label': 'labeled',
  'kubectl-patch': 'patched',
  'kubectl-rollout': 'restarted',
  'kubectl-set': 'image updated',
  'kubectl-taint': 'tainted',
};

const resultByVerb: Readonly<Record<string, string>> = {
  create: 'created',
  update: 'replaced',
  patch: 'configured',
  delete: 'deleted',
};

/** Returns the line that the client prints for the response. */
export function formatOutcome(request: RequestRecord): string {
  const { response, verb, plural, path } = request;
  const name = nameOf(request);
  if (response === undefined) return '';
  if (response.code >= 400) return `${response.code} ${statusReasons[response.code] ?? 'Error'}`;
  if (!isInteractive(request))
    return `${response.code} ${response.code === 201 ? 'Created' : 'OK'}`;
  const result = isScale(path)
    ? 'scaled'
    : (resultByFieldManager[getFieldManager(path)] ?? resultByVerb[verb]);
  if (result === undefined) return `${response.code} OK`;
  if (verb === 'delete') return `${typeOf(request)} "${name}" deleted`;
  return name === '' ? `${kindOf(plural)} ${result}` : `${typeOf(request)}/${name} ${result}`;
}

/** The status reasons that kubectl prints in parentheses, by HTTP status code. */
export const statusReasons: Readonly<Record<number, string>> = {
  400: 'BadRequest',
  401: 'Unauthorized',
  403: 'Forbidden',
  404: 'NotFound',
  409: 'Conflict',
  410: 'Expired',
  413: 'RequestEntityTooLarge',
  422: 'Invalid',
  429: 'TooManyRequests',
  500: 'InternalError',
  503: 'ServiceUnavailable',
  504: 'Timeout',
};

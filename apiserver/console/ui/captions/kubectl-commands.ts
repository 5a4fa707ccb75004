// Reconstructs the kubectl command behind a request, and the output that it prints. kubectl is
// recognized by its User-Agent, and most subcommands by their field manager.
import { shellWord } from '../../../apimachinery/shell-quote.js';
import { isPerson, programOf } from './client-kinds.js';
import { kindOf, nameOf, typeOf } from './format.js';
import type { Request } from '../state/records.js';

/** Some kinds can only be created from a file, and others need more arguments than a name. */
function madeBy(object: string): string {
  if (/^(?:pod|service|replicaset|daemonset|statefulset) /.test(object)) return 'create -f …';
  if (/^(?:deployment|job|cronjob) /.test(object)) return `create ${object} --image=…`;
  return `create ${object.replace(/^secret /, 'secret … ')}`;
}

/** Commands by the `fieldManager` query parameter. */
const signed: Readonly<Record<string, (object: string, name: string) => string>> = {
  'kubectl-client-side-apply': () => 'apply -f …',
  'kubectl-create': madeBy,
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

const managerOf = (path: string): string =>
  new URLSearchParams(path.split('?')[1] ?? '').get('fieldManager') ?? '';
const isScale = (path: string): boolean => /\/scale(?:\?|$)/.test(path);

export function commandOf(request: Request): string {
  const { agent, verb, plural, namespace, path, method } = request;
  // Quote the name, because role names can contain any character and users paste this command into
  // a shell.
  const name = shellWord(nameOf(request));
  const [address = ''] = path.split('?');
  if (!isPerson(request) || programOf(agent) !== 'kubectl') return `${method} ${address}`;
  const object = `${kindOf(plural).toLowerCase()}${name === '' ? '' : ` ${name}`}`;
  const place = namespace === '' || namespace === 'default' ? '' : ` -n ${shellWord(namespace)}`;
  if (isScale(path)) return `kubectl scale ${object} --replicas=…${place}`;
  const manager = managerOf(path);
  if (verb === 'patch' && manager === 'kubectl') return 'kubectl apply --server-side -f …';
  const words = signed[manager]?.(object, name) ?? byVerb[verb]?.(object, plural) ?? verb;
  return `kubectl ${words}${place}`;
}

/** The past-tense verb that kubectl prints, by field manager. */
const doneAs: Readonly<Record<string, string>> = {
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

const done: Readonly<Record<string, string>> = {
  create: 'created',
  update: 'replaced',
  patch: 'configured',
  delete: 'deleted',
};

/** Returns the line that the client prints for the response. */
export function outcomeOf(request: Request): string {
  const { answered, verb, plural, path } = request;
  const name = nameOf(request);
  if (answered === undefined) return '';
  if (answered.code >= 400) return `${answered.code} ${reasons[answered.code] ?? 'refused'}`;
  if (!isPerson(request)) return `${answered.code} ${answered.code === 201 ? 'Created' : 'OK'}`;
  const what = isScale(path) ? 'scaled' : (doneAs[managerOf(path)] ?? done[verb]);
  if (what === undefined) return `${answered.code} OK`;
  if (verb === 'delete') return `${typeOf(request)} "${name}" deleted`;
  return name === '' ? `${kindOf(plural)} ${what}` : `${typeOf(request)}/${name} ${what}`;
}

/** The status reasons that kubectl prints in parentheses, by HTTP status code. */
export const reasons: Readonly<Record<number, string>> = {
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

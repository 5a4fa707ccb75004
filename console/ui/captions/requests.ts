// Classifies and describes requests as the server saw them. It does not know the user's command.
import type { RequestRecord } from '../state/records.ts';
import { capitalize, formatDuration, kindOf, nameInKey } from './format.ts';

const interactiveClients = new Set([
  'kubectl',
  'helm',
  'curl',
  'k9s',
  'kustomize',
  'Mozilla',
  'frontdesk',
  'etcdctl',
]);

/** Returns the product name of a User-Agent: `kubectl` for `kubectl/v1.36.0 (linux/amd64) …`. */
export const clientNameOf = (agent: string): string => /^[^/\s]+/.exec(agent)?.[0] ?? 'unknown';

export const isInteractive = ({ agent }: RequestRecord): boolean =>
  interactiveClients.has(clientNameOf(agent));

/** Resources with constant background traffic that is not worth narrating. */
const noisyResources = new Set(['leases', 'events', 'endpointslices', 'endpoints', 'tokenreviews']);
const writeVerbs = new Set(['create', 'update', 'patch', 'delete', 'deletecollection']);

export const isWrite = ({ verb }: RequestRecord): boolean => writeVerbs.has(verb);

/**
 * Returns true for a read of the latest state, which a member answers only after a quorum has
 * confirmed the leader (ReadIndex, Raft export const isBackgroundNoise8).
 */
export function isLinearizableRead({ verb, path, etcdCall }: RequestRecord): boolean {
  if (verb !== 'get' && verb !== 'list') return false;
  if (etcdCall) return !etcdCall.isSerializable;
  return !/^\/at\/|[?&](?:resourceVersion|continue)=[^&]/.test(path);
}

export const isBackgroundNoise = ({ plural, path }: RequestRecord): boolean =>
  noisyResources.has(plural) || plural.endsWith('reviews') || path.includes('dryRun=All');

/** Returns true for the users of the API server, its controllers, the scheduler and the kubelets. */
export const isBuiltInUser = (user: string): boolean =>
  /^system:(?:apiserver$|kube-|node:|serviceaccount:kube-system:)/.test(user);

/** Shortens the name of a ServiceAccount or of a built-in user. */
export const shortUserName = (user: string): string =>
  user.startsWith('system:node:')
    ? 'kubelet'
    : user.replace(/^system:(?:serviceaccount:[^:]+:|(?=kube-|apiserver$))/, '');

/**
 * Returns a display name for the requester, which is its user. The commands of the default
 * administrator are named after their client, such as kubectl.
 */
export function requesterName(request: RequestRecord): string {
  const { user, agent } = request;
  const isOwnCommand = isInteractive(request) && user === 'kubernetes-admin';
  return user === undefined || isOwnCommand ? clientNameOf(agent) : shortUserName(user);
}

/**
 * Returns the requester as the subject of a sentence. A person's name is capitalized, but a client
 * name is not.
 */
export function subjectOf(request: RequestRecord): string {
  const requester = requesterName(request);
  if (!isInteractive(request)) return 'A controller';
  return requester === request.user && /^[a-z]+$/.test(requester)
    ? capitalize(requester)
    : requester;
}

/**
 * Returns the object's name. A create has no name in its URL, so the name comes from the key that
 * it writes.
 */
export const nameOf = ({ name, txn }: RequestRecord): string =>
  name === '' && txn !== undefined ? nameInKey(txn.key) : name;

export const describeObject = (request: RequestRecord): string =>
  nameOf(request) === '' ? request.plural : `${kindOf(request.plural)} ${nameOf(request)}`;

/** The query parameters that change what a request means. The others would only be noise. */
const displayedParameters = /^(?:watch|resourceVersion|labelSelector|fieldSelector|dryRun)=/;

/** Returns a line such as `GET /api/v1/pods?watch=true`. */
export function formatRequestLine({ method, path }: RequestRecord): string {
  const [address = '', query = ''] = path.split('?');
  const parameters = query.split('&').filter((each) => displayedParameters.test(each));
  return `${method} ${address}${parameters.length > 0 ? '?' : ''}${parameters.join('&')}`;
}

const statusTexts: Readonly<Record<number, string>> = {
  200: 'OK',
  201: 'Created',
  202: 'Accepted',
  400: 'Bad Request',
  401: 'Unauthorized',
  403: 'Forbidden',
  404: 'Not Found',
  405: 'Method Not Allowed',
  409: 'Conflict',
  410: 'Gone',
  413: 'Content Too Large',
  422: 'Unprocessable Entity',
  429: 'Too Many Requests',
  500: 'Internal Server Error',
  503: 'Service Unavailable',
  504: 'Gateway Timeout',
};

/** Returns a line such as `201 Created`, or an empty string if there is no response yet. */
export function formatStatusLine({ response, etcdCall }: RequestRecord): string {
  if (response === undefined) return '';
  // gRPC has no HTTP status of its own to show.
  if (etcdCall) return response.code < 400 ? 'OK' : 'Error';
  return `${response.code} ${statusTexts[response.code] ?? ''}`.trim();
}

/** Returns the key or key prefix that the URL names, which is right for built-in resources. */
export const keyOfRequest = ({ plural, namespace, name, etcdCall }: RequestRecord): string =>
  etcdCall
    ? name
    : ['/registry', plural, namespace].filter((part) => part !== '').join('/') + `/${name}`;

export const formatLatency = ({ at, response }: RequestRecord): string =>
  formatDuration((response?.at ?? at) - at);

// Classifies requests, for example as interactive or automated by their User-Agent.
import type { RequestRecord } from '../state/records.js';

const interactiveClients = new Set([
  'kubectl',
  'helm',
  'curl',
  'k9s',
  'kustomize',
  'Mozilla',
  'frontdesk',
]);

/** Returns the product name of a User-Agent: `kubectl` for `kubectl/v1.36.0 (linux/amd64) …`. */
export const clientNameOf = (agent: string): string => /^[^/\s]+/.exec(agent)?.[0] ?? 'unknown';

export const isInteractive = ({ agent }: RequestRecord): boolean =>
  interactiveClients.has(clientNameOf(agent));

/** Resources with constant background traffic that is not worth narrating. */
const noisyResources = new Set(['leases', 'events', 'endpointslices', 'endpoints', 'tokenreviews']);
const writeVerbs = new Set(['create', 'update', 'patch', 'delete', 'deletecollection']);

export const isWrite = ({ verb }: RequestRecord): boolean => writeVerbs.has(verb);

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

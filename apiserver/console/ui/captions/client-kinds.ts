// Classifies requests, for example as interactive or automated by their User-Agent.
import type { Request } from '../state/records.js';

const tools = new Set(['kubectl', 'helm', 'curl', 'k9s', 'kustomize', 'Mozilla', 'frontdesk-cli']);

/** Returns the product name of a User-Agent: `kubectl` for `kubectl/v1.36.0 (linux/amd64) …`. */
export const programOf = (agent: string): string => /^[^/\s]+/.exec(agent)?.[0] ?? 'somebody';

export const isPerson = ({ agent }: Request): boolean => tools.has(programOf(agent));

/** Resources with constant background traffic that is not worth narrating. */
const chatter = new Set(['leases', 'events', 'endpointslices', 'endpoints', 'tokenreviews']);
const writes = new Set(['create', 'update', 'patch', 'delete', 'deletecollection']);

export const isWrite = ({ verb }: Request): boolean => writes.has(verb);

export const isChatter = ({ plural, path }: Request): boolean =>
  chatter.has(plural) || plural.endsWith('reviews') || path.includes('dryRun=All');

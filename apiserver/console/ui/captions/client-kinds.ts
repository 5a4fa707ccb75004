// Who sends a request: a person at a terminal, or a program. Told by the name with which the client introduces itself.
import type { Request } from '../state/records.js';

const tools = new Set(['kubectl', 'helm', 'curl', 'k9s', 'kustomize', 'Mozilla', 'frontdesk-cli']);

/** `kubectl/v1.36.0 (linux/amd64) …` -> `kubectl`. */
export const programOf = (agent: string): string => /^[^/\s]+/.exec(agent)?.[0] ?? 'somebody';

export const isPerson = ({ agent }: Request): boolean => tools.has(programOf(agent));

/** They come all the time, and nobody asks why. */
const chatter = new Set(['leases', 'events', 'endpointslices', 'endpoints', 'tokenreviews']);
const writes = new Set(['create', 'update', 'patch', 'delete', 'deletecollection']);

export const isWrite = ({ verb }: Request): boolean => writes.has(verb);

export const isChatter = ({ plural, path }: Request): boolean =>
  chatter.has(plural) || plural.endsWith('reviews') || path.includes('dryRun=All');

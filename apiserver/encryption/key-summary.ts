// Compares the encryption configurations of two servers that share a store.
import { matchesResource, parsePattern } from './resource-patterns.ts';
import type { EncryptedResource } from './value-transformer.ts';

/**
 * The entries of an EncryptionConfiguration, with a fingerprint for each key. Like a ciphertext, a
 * fingerprint can confirm a guessed key, so it must go only where the stored values go.
 */
export type KeySummary = readonly {
  readonly resources: readonly string[];
  readonly keys: readonly string[];
}[];

export const identityFingerprint = 'identity';

export interface KeyDifference {
  /** True if one server would write what the other cannot read, or would not encrypt it. */
  readonly isConflict: boolean;
  /** It refers to the other server as "it". */
  readonly text: string;
}

/** Returns at most one difference, and prefers a conflict. */
export function compareKeys(
  ownName: string,
  ours: KeySummary,
  theirs: KeySummary,
): KeyDifference | undefined {
  const differences = namesIn(ours, theirs).flatMap((name) => {
    const resource = parsePattern(name);
    return compareResource(ownName, name, keysOf(ours, resource), keysOf(theirs, resource)) ?? [];
  });
  return differences.find(({ isConflict }) => isConflict) ?? differences[0];
}

/** Describes a resource of which one server cannot read what the other writes, if there is one. */
export function findUnreadableWrites(
  ownName: string,
  ours: KeySummary,
  theirs: KeySummary,
): string | undefined {
  for (const name of namesIn(ours, theirs)) {
    const resource = parsePattern(name);
    if (!canReadWrites(ours, theirs, resource))
      return `${ownName} cannot read the ${name} that it writes`;
    if (!canReadWrites(theirs, ours, resource))
      return `it cannot read the ${name} that ${ownName} would write`;
  }
  return undefined;
}

export function canReadWrites(
  reader: KeySummary,
  writer: KeySummary,
  resource: EncryptedResource,
): boolean {
  const [writeKey = ''] = keysOf(writer, resource);
  return keysOf(reader, resource).includes(writeKey);
}

export const canReadAllWrites = (reader: KeySummary, writer: KeySummary): boolean =>
  namesIn(reader, writer).every((name) => canReadWrites(reader, writer, parsePattern(name)));

/** Returns true if `previous` could decrypt a value that `current` cannot. */
export const lacksKeyOf = (current: KeySummary, previous: KeySummary): boolean =>
  namesIn(current, previous).some((name) => {
    const resource = parsePattern(name);
    const kept = [identityFingerprint, ...keysOf(current, resource)];
    return keysOf(previous, resource).some((key) => !kept.includes(key));
  });

export const hasOnlyIdentity = (summary: KeySummary): boolean =>
  summary.every(({ keys }) => keys.every((key) => key === identityFingerprint));

/** Each resource is treated like the most specific of these names that matches it. */
const namesIn = (ours: KeySummary, theirs: KeySummary): readonly string[] => [
  ...new Set([...ours, ...theirs].flatMap(({ resources }) => resources)),
];

function keysOf(summary: KeySummary, resource: EncryptedResource): readonly string[] {
  const entry = summary.find(({ resources }) =>
    resources.some((it) => matchesResource(it, resource)),
  );
  return entry?.keys ?? [identityFingerprint];
}

function compareResource(
  ownName: string,
  name: string,
  ours: readonly string[],
  theirs: readonly string[],
): KeyDifference | undefined {
  const conflict = (text: string): KeyDifference => ({ isConflict: true, text });
  // The first key is the one that encrypts.
  const [ourKey = ''] = ours;
  const [theirKey = ''] = theirs;
  if (ourKey === identityFingerprint && theirKey !== identityFingerprint)
    return conflict(`it encrypts ${name}, and ${ownName} does not`);
  if (theirKey === identityFingerprint && ourKey !== identityFingerprint)
    return conflict(`it does not encrypt ${name}, and ${ownName} does`);
  if (!ours.includes(theirKey))
    return conflict(`it encrypts ${name} with a key that ${ownName} lacks`);
  if (!theirs.includes(ourKey))
    return conflict(`it lacks the key with which ${ownName} encrypts ${name}`);
  if (ours.join() === theirs.join()) return undefined;
  return { isConflict: false, text: `it has other keys for ${name}, or another order of keys` };
}

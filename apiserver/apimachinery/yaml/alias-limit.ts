// Limits what aliases expand to. The rule for nodes is that of go-yaml (allowedAliasRatio in
// decode.go), so that kubectl, kube-apiserver and frontdesk read the same documents.

/** The amount by which aliases expand a document. */
export interface AliasExpansion {
  readonly values: number;
  readonly characters: number;
}

/** A document with no more nodes than this may have any share of aliased ones. */
const maxUncheckedNodes = 1000;
/** The allowed share falls linearly between these two sizes. */
const smallDocument = { nodes: 400_000, maxShare: 0.99 };
const largeDocument = { nodes: 4_000_000, maxShare: 0.1 };
/** go-yaml ignores the length of a string, so a few kilobytes could expand to gigabytes of JSON. */
const maxAliasedCharacters = 16 << 20;

function maxShareOf(nodes: number): number {
  const position = (nodes - smallDocument.nodes) / (largeDocument.nodes - smallDocument.nodes);
  const fall = smallDocument.maxShare - largeDocument.maxShare;
  return smallDocument.maxShare - fall * Math.min(Math.max(position, 0), 1);
}

/** `nodes` counts those read so far, with their aliases expanded. */
export const isExcessive = (nodes: number, aliased: AliasExpansion): boolean =>
  aliased.characters > maxAliasedCharacters ||
  (nodes > maxUncheckedNodes && aliased.values / nodes > maxShareOf(nodes));

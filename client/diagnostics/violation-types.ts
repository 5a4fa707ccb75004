// Classifies violations by their text. The Kubernetes API has no codes for these differences, and
// the client commands get their violations from any server, so the patterns follow kube-apiserver.
import type { Violation } from './violation.js';

const patterns = {
  /** For example, "may not be specified when strategy `type` is 'Recreate'". */
  conditional: /\b(?:when|unless|if|only be|must match|not match)/,
  /** For example, "must validate one and only one schema (oneOf)". */
  junctor: /^must validate/,
  /** For example, "empty selector is invalid for deployment". */
  empty: /^empty/,
  /** The server adds this notice when other errors block the CEL rules of a CRD. */
  'skipped-rules': /^some validation rules were not checked/,
  /** For example, "invalid label selector", which comes with an error inside the selector. */
  summary: /^(?:$|invalid label selector|must validate (?:at least|all))/,
  /** A CEL rule has read a field that the object omits, as in "no such key: port". */
  'missing-key': /no such key/,
  /** For example, "must specify a volume type". This also covers the usual messages of CEL rules. */
  incomplete:
    /empty|at least|either|one of|only one schema|required|must (?:specify|have|be (?:set|specified))/i,
};

export const hasType = ({ detail }: Violation, type: keyof typeof patterns): boolean =>
  patterns[type].test(detail);

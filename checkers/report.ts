// The parts that the reports of `try` and `test-controller` share. These types are public, and are
// also the shape of the JSON output.

/**
 * An error is something that would fail in a real cluster. A warning is something that the cluster
 * would accept, but that is almost certainly broken. A note depends on something that frontdesk
 * cannot see, or names something that was not checked.
 */
export type Severity = 'error' | 'warning' | 'note';

export interface ObjectName {
  readonly apiVersion: string;
  readonly kind: string;
  readonly namespace: string | undefined;
  readonly name: string;
}

/** A place in the user's files. */
export interface Source {
  /** Relative to the working directory, with forward slashes. */
  readonly file: string;
  /** Counted from 1. It is absent if it is uncertain, as for an object from a Helm template. */
  readonly line?: number;
  /** The template of a pulled or unchanged chart. `file` and `line` then declare its release. */
  readonly template?: string;
}

/**
 * An assumption that the verdict rests on, and that the user may want to verify. For example, a
 * Secret is missing, but an operator is assumed to create it.
 */
export interface Note {
  /** The assumption's name, such as `operator-creates-object`. Notes are grouped by it. */
  readonly assumption: string;
  readonly message: string;
  /** Undefined if the note concerns the whole run. */
  readonly object?: ObjectName | undefined;
  /** Whether the user has accepted it. */
  readonly ignored?: boolean | undefined;
  /** The file that defines the object. Only `try` gives it. */
  readonly source?: Source;
}

/** The scope of a verdict. Each entry is a phrase, such as `the contents of images`. */
export interface Coverage {
  readonly checked: readonly string[];
  readonly notChecked: readonly string[];
}

/** The fields that both reports have. */
export interface CheckerReport {
  readonly notes: readonly Note[];
  readonly coverage: Coverage;
}

export interface FailOptions {
  /** Whether a warning fails the check. Default: false. */
  readonly failOnWarning?: boolean | undefined;
  /** Whether a note fails the check. A warning then fails it too. Default: false. */
  readonly failOnNote?: boolean | undefined;
}

export function causesFailure(severity: Severity, options: FailOptions): boolean {
  if (severity === 'error' || options.failOnNote === true) return true;
  return severity === 'warning' && options.failOnWarning === true;
}

/** Returns `default/web`, or only the name for a cluster-scoped object. */
export const pathOf = ({ namespace, name }: Omit<ObjectName, 'apiVersion'>): string =>
  namespace === undefined ? name : `${namespace}/${name}`;

export const describeObject = (
  object: ObjectName | Omit<ObjectName, 'apiVersion'> | undefined,
): string => (object === undefined ? 'This run' : `${object.kind} ${pathOf(object)}`);

export const describeSource = ({ file, line }: Source): string =>
  line === undefined ? file : `${file}:${line}`;

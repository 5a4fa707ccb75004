// Tells --base which files a case has used, so that it can report the changed ones that none has.
import { resolve } from 'node:path';
import { resolveLinks } from './root.ts';

/** A use of a file or a directory, from which --base learns whether its change has been checked. */
export interface Reading {
  /**
   * A `file` has been read whole. Helm has loaded a `chart` and each local `dependency`, of which it
   * may use only a part. A `template` has yielded an object.
   */
  readonly type: 'file' | 'chart' | 'dependency' | 'template';
  /** An absolute path. */
  readonly path: string;
}

/** Reports the path both as it is written and without links, because git may know either. */
export function reportReading(
  { type, path }: Reading,
  onRead: ((reading: Reading) => void) | undefined,
): void {
  if (onRead === undefined) return;
  onRead({ type, path: resolve(path) });
  onRead({ type, path: resolveLinks(path) });
}

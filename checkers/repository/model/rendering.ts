// The result of turning a source, such as a kustomization or a chart, into manifests.
import { statSync } from 'node:fs';
import type {
  FilePosition,
  SourceManifest,
} from '../../../apiserver/apimachinery/manifest-reader.js';
import { fallBackOnError } from '../../fall-back-on-error.js';
import type { Source } from '../../report.js';
import { portablePath } from '../root.js';

/** The object that a reference names. */
export interface Target {
  readonly kind: string;
  readonly namespace: string | undefined;
  readonly name: string;
}

/** A failure of kustomize, Helm or a substitution, with which the controller would fail too. */
export type RenderError = { readonly message: string; readonly source?: Source | undefined } & (
  | { readonly type: 'unspecific' }
  /** `message` may have only the start of `fullText`. */
  | { readonly type: 'helm'; readonly fullText: string }
);

/** A likely mistake in a Flux or Argo CD object, such as a misspelled path. */
export interface LikelyMistake {
  readonly type:
    | 'missing-path'
    | 'missing-key'
    | 'missing-configmap'
    | 'missing-secret'
    | 'variable-not-expanded';
  readonly message: string;
  /** A suffix of the message with the likely fix. */
  readonly advice?: string;
  readonly severity?: 'error' | 'warning';
  readonly target?: Target;
  readonly source?: Source | undefined;
}

/** The resources of a kustomization that were left out. */
interface RemoteBases {
  readonly urls: readonly string[];
  /** Changes with any file of the build. */
  readonly inputsDigest: string;
  /** Changes with the patches and images that may be meant for the remote objects. */
  readonly editsDigest: string;
}

export interface Rendering {
  readonly manifests: readonly SourceManifest[];
  readonly errors: readonly RenderError[];
  readonly remoteBases?: RemoteBases | undefined;
}

/** `template` is set if the position only declares the pulled chart that has this template. */
export type Position = FilePosition & Pick<Source, 'template'>;

/** Returns nothing for an input that the user cannot open later: standard input, a pipe or a URL. */
export function toSource(position: Position | undefined): Source | undefined {
  if (position === undefined) return undefined;
  const { file, line, template } = position;
  if (!fallBackOnError(false, () => statSync(file).isFile())) return undefined;
  return {
    file: portablePath('.', file),
    ...(line !== undefined && { line }),
    ...(template !== undefined && { template }),
  };
}

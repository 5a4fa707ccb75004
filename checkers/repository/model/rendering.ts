// The result of turning a source, such as a kustomization or a chart, into manifests.
import { statSync } from 'node:fs';
import type { ParsedDocument } from '../../../apiserver/apimachinery/document-stream.ts';
import type {
  FilePosition,
  SourceManifest,
} from '../../../apiserver/apimachinery/manifest-reader.ts';
import { fallBackOnError } from '../../fall-back-on-error.ts';
import type { Source } from '../../report.ts';
import type { Tree } from '../kustomize/tree.ts';
import type { SourceField } from '../files/source-files.ts';
import { portableNameOf } from '../files/working-directory.ts';
import type { Capabilities, PulledChart } from './chart.ts';
import type { NotRendered } from './not-rendered.ts';

/** The object that a reference names. */
export interface Target {
  readonly kind: string;
  readonly namespace: string | undefined;
  readonly name: string;
}

/** A failure of kustomize, Helm or a substitution, with which the controller would fail too. */
export type RenderError = { readonly message: string; readonly source?: Source | undefined } & (
  | {
      readonly type: 'unspecific';
      /** Kustomize's own message, with real paths, if a build has failed. */
      readonly buildFailure?: string;
      /** The run of a `helmCharts` entry that has failed, with Helm's own message. */
      readonly helmFailure?: { readonly run: HelmRun; readonly text: string };
      /** The object in which a variable could not be substituted. */
      readonly manifest?: RenderedManifest;
    }
  /** `message` may have only the start of `fullText`. */
  | { readonly type: 'helm'; readonly fullText: string }
);

/** The resources of a kustomization that were left out. */
interface RemoteBases {
  readonly urls: readonly string[];
  /** Changes with any file of the build. */
  readonly inputsDigest: string;
  /** Changes with the patches and images that may be meant for the remote objects. */
  readonly editsDigest: string;
}

/** One `helm template`, which can be repeated to find the cause of a mistake in its output. */
export interface HelmRun {
  /** The chart's directory or archive in the repository. */
  readonly chart: string;
  /** The path for Helm, which is a copy if dependencies were added or files left out. */
  readonly path: string;
  /** The name of the release, and the flags other than --values. */
  readonly args: readonly string[];
  /** A later one takes precedence. */
  readonly values: readonly ValuesFile[];
  /** If it is set, Helm gets these from a server, in place of its own. */
  readonly discovery?: Capabilities | undefined;
}

export interface ValuesFile {
  readonly content: Buffer;
  /** It is undefined for inline values. */
  readonly file?: string | undefined;
  /** A URL or a missing file, which Helm gets in place of `content`. */
  readonly location?: string;
}

/** A manifest that remembers where it comes from. */
export interface RenderedManifest extends SourceManifest {
  /** The object before any edit: in its file, as a generator's entry, or in Helm's output. */
  readonly written?: SourceField | undefined;
  /** It is set if `written` is in the output of this run. */
  readonly helmRun?: HelmRun | undefined;
  /** Kustomize's output. It is outdated if its `value` is no longer `object`. */
  readonly document?: ParsedDocument;
  /** Whether its file is remote or outside the repository. Such objects share `written`. */
  readonly isExternal?: boolean;
}

/** An entry of a kustomization's `helmCharts` that was left out. */
export interface OmittedChart {
  /** The name of the release, or else of the chart. */
  readonly name: string;
  readonly namespace: string;
  readonly position: FilePosition;
  readonly reason: NotRendered;
  /** Changes with the entry, its values, and the patches and images that may be meant for it. */
  readonly digest: string;
}

export interface Rendering {
  readonly manifests: readonly RenderedManifest[];
  /** The kustomizations that were built, or that have failed. */
  readonly trees?: readonly Tree[];
  readonly errors: readonly RenderError[];
  readonly remoteBases?: RemoteBases | undefined;
  readonly omittedCharts?: readonly OmittedChart[];
  /** The charts and dependencies of `helmCharts` that have come from the cache or a server. */
  readonly pulledCharts?: readonly PulledChart[];
}

/** `template` is set if the position only declares the pulled chart that has this template. */
export type Position = FilePosition & Pick<Source, 'template'>;

/** Returns nothing for an input that the user cannot open later: standard input, a pipe or a URL. */
export function toSource(position: Position | undefined): Source | undefined {
  if (position === undefined) return undefined;
  const { file, line, template } = position;
  if (!fallBackOnError(false, () => statSync(file).isFile())) return undefined;
  return {
    file: portableNameOf(file),
    ...(line !== undefined && { line }),
    ...(template !== undefined && { template }),
  };
}

export interface HelmResult {
  readonly stdout: string;
  /** Helm's message, with the names of the values files. It is undefined after a success. */
  readonly error: string | undefined;
  /** Whether Helm was ended before it could name a cause. */
  readonly isAborted?: boolean;
  /** The values of `helm.sh/hook` for which Helm has dropped an object. */
  readonly unknownHooks?: readonly string[];
}

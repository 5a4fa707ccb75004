// The error for a Flux or Argo CD source that cannot be rendered, such as a suspended one. It does
// not stop the run, whose report lists the source as not checked.
import type { FilePosition } from '../../../apiserver/apimachinery/manifest-reader.ts';
import type { ObjectName, Source } from '../../report.ts';
import type { SourceField } from '../files/source-files.ts';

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
  /** Whether the source is certainly this work tree, which lacks the path. */
  readonly isCertain?: boolean;
  /** The missing path, as the object has it. */
  readonly path?: string;
  readonly target?: Omit<ObjectName, 'apiVersion'>;
  /** The object that uses an undefined variable, and that variable. */
  readonly use?: { readonly written: SourceField | undefined; readonly name: string };
  readonly source?: Source | undefined;
}

/** A program that renders manifests, as a message names it. */
export type Renderer = 'helm' | 'kubectl or kustomize';

/** The message completes "not rendered, because". */
export class NotRendered extends Error {
  /** Is reported as well, if the reason is a likely mistake, such as a misspelled path. */
  readonly mistake: LikelyMistake | undefined;
  readonly needsDownload: boolean = false;
  /** Whether the controller would fail for the same reason. */
  readonly isCertain: boolean = false;
  /** The program that the rendering needs, and that cannot be started. */
  readonly missingProgram: Renderer | undefined = undefined;

  constructor(reason: string, mistake?: LikelyMistake) {
    super(reason);
    this.mistake = mistake;
  }

  /** Returns a copy with a longer message. A cache may share the original between renderings. */
  withDetail(detail: string): NotRendered {
    const { needsDownload, isCertain, missingProgram } = this;
    const copy = new NotRendered(`${this.message}; ${detail}`, this.mistake);
    return Object.assign(copy, { needsDownload, isCertain, missingProgram });
  }
}

export class LacksProgram extends NotRendered {
  override readonly missingProgram: Renderer;

  constructor(program: Renderer, reason: string) {
    super(reason);
    this.missingProgram = program;
  }
}

/** The source needs a chart that is not in the cache, and that was not or could not be pulled. */
export class NotDownloaded extends NotRendered {
  override readonly needsDownload = true;
}

/** The repository has answered that it lacks the chart or its version, or Flux cannot ask it. */
export class NotPublished extends NotDownloaded {
  override readonly isCertain = true;
  /** The entry in Chart.yaml, if the chart is a dependency. */
  readonly position: FilePosition | undefined;

  constructor(reason: string, position?: FilePosition) {
    super(reason);
    this.position = position;
  }
}

export class Suspended extends NotRendered {
  constructor() {
    super('it is suspended');
  }
}

export class Pinned extends NotRendered {
  /** The real path of the delivery's chart in the work tree. */
  readonly chart: string | undefined;

  constructor(chart?: string) {
    super('its source is a tag or a commit, whose files may differ from these');
    this.chart = chart;
  }
}

/** The source is another repository, or has a base in one. */
export class RemoteSource extends NotRendered {}

/** A chart of the repository declares a dependency that is not in its `charts/` directory. */
export class LacksDependency extends NotDownloaded {}

export class MissingSource extends NotRendered {
  constructor(kind: string, name: string) {
    super(`its source, ${kind} "${name}", is not in the project`);
  }
}

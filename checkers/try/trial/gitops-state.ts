// Records which sources of Flux and Argo CD objects a run has rendered, and which it could not, for
// the report's "Checked" and "Not checked" sections.
import { describeObject, type Coverage } from '../../report.js';
import type { Omission } from '../rules/moments.js';

export class GitOpsState {
  /** A line of "Checked" for each source that was rendered. */
  checked: readonly string[] = [];
  notRendered: readonly Omission[] = [];
  /**
   * Maps a Flux or Argo CD object, such as `Application argocd/shop`, to the number of its sources
   * that were rendered when it was first applied. If an upgrade renders fewer, the old version of
   * the others stays installed.
   */
  readonly installedSourceCounts = new Map<string, number>();
  /**
   * The fields of Flux and Argo CD objects that have no effect here, such as `Kustomization.prune`.
   */
  unusedFields: readonly string[] = [];

  get coverage(): Coverage {
    const notChecked = this.notRendered.map(
      ({ object, reason }) => `what ${describeObject(object)} delivers, because ${reason}`,
    );
    if (this.unusedFields.length > 0)
      notChecked.push(`the effect of ${this.unusedFields.join(', ')}`);
    return { checked: this.checked, notChecked };
  }
}

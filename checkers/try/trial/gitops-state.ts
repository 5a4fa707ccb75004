// Records which sources of Flux and Argo CD objects a run has rendered, and which it could not, for
// the report's "Checked" and "Not checked" sections.
import { pluralize } from '../../../runtime/text/pluralize.ts';
import { describeObject, type Coverage } from '../../report.ts';
import type { Omission } from '../rules/moments.ts';

/** A chart or a remote base that the project's own kustomization was built without. */
export interface OmittedPart extends Omission {
  /** Changes with all that is known about its inputs. */
  readonly digest: string;
}

export class GitOpsState {
  /** A line of "Checked" for each source that was rendered. */
  checked: readonly string[] = [];
  /** Whether any source has been rendered, or has been left out. */
  hasDeliveries = false;
  /** Whether a Kustomization of Flux has been applied, and whether a HelmRelease has. */
  hasKustomizations = false;
  hasReleases = false;
  /** The sources of deliveries that were not rendered. */
  omittedSources: readonly Omission[] = [];
  omittedParts: readonly OmittedPart[] = [];
  failed: readonly Omission[] = [];
  /** The deliveries of which some objects were rejected for the substitute of an unknown value. */
  partial: readonly Omission[] = [];
  /** A line of "Not checked" for the variables that have got substitutes. */
  unknownVariables: readonly string[] = [];
  /** The deliveries that depend on one that has failed. */
  heldBack: readonly Omission[] = [];
  /** The releases that --only-changed has not installed. */
  leftOut: readonly Omission[] = [];
  /** The failed Flux and Argo CD objects and what they deliver, as `describeObject` names them. */
  failedObjects = new Set<string>();
  /**
   * Maps a Flux or Argo CD object, such as `Application argocd/shop`, to the number of its sources
   * that were rendered when it was first applied. If an upgrade renders fewer, the old version of
   * the others stays installed.
   */
  readonly installedSourceCounts = new Map<string, number>();
  /**
   * The fields of Flux and Argo CD objects that have no effect here, such as `HelmRelease.test`.
   */
  unusedFields: readonly string[] = [];

  get notRendered(): Omission[] {
    return [...this.omittedParts, ...this.omittedSources];
  }

  /** The deliveries whose objects may be missing from the cluster. */
  get incomplete(): Omission[] {
    return [
      ...this.notRendered,
      ...this.failed,
      ...this.partial,
      ...this.heldBack,
      ...this.leftOut,
    ];
  }

  get coverage(): Coverage {
    const notChecked = [...this.notRendered, ...this.heldBack].map(
      ({ object, reason }) => `what ${describeObject(object)} delivers, because ${reason}`,
    );
    if (this.leftOut.length > 0)
      notChecked.push(
        `${pluralize(this.leftOut.length, 'unchanged release')}, because of --only-changed`,
      );
    notChecked.push(...this.unknownVariables);
    if (this.hasReleases) notChecked.push('a rollback of a HelmRelease');
    if (this.hasKustomizations)
      notChecked.push("whether the images and labels of a Kustomization's build match as intended");
    if (this.unusedFields.length > 0)
      notChecked.push(`the effect of ${this.unusedFields.join(', ')}`);
    return { checked: this.checked, notChecked };
  }
}

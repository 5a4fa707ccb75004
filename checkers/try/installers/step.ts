// The interface between the phases of `frontdesk try` and the tools that install a project.
// chart.ts, manifests.ts and command.ts each build a `Project` from steps.
import type { ObjectName, Source } from '../../report.ts';
import type {
  AppliedManifests,
  FinishedCommand,
  RenderedKustomization,
  ToolError,
  UnappliedCrd,
} from '../rules/moments.ts';
import type { RuleProblem, Target } from '../rules/rule.ts';
import type { OmittedPart } from '../trial/gitops-state.ts';
import type { Trial } from '../trial/trial.ts';

/** An error of a step's tool. It is reported unless findings explain it better. */
export type StepError = ToolError & {
  /** The Flux or Argo CD object whose delivery has failed. */
  readonly delivery?: ObjectName;
  /** With --base, whether `delivery` is a HelmRelease whose chart is the same as in the base. */
  readonly hasUnchangedChart?: boolean;
} &
  /** One object could not be applied or deleted. */
  (
    | { readonly type: 'object'; readonly object: Target }
    /** Helm has failed, perhaps for several objects. `message` may have only the start of `fullText`. */
    | { readonly type: 'helm'; readonly fullText: string }
    /** The tool has failed or was stopped, and has not said for which object. */
    | {
        readonly type: 'unspecific';
        /** Whether rendering has failed, before any hook ran. */
        readonly isFromSource?: boolean;
      }
  );

/** Returns the whole text of the tool or the server, without frontdesk's advice. */
export const toolTextOf = (error: StepError): string =>
  error.type === 'helm' ? error.fullText : error.message;

/** The input of a step. The rules check it once the cluster has settled. */
export interface StepInput {
  readonly manifests?: AppliedManifests;
  readonly kustomization?: RenderedKustomization | undefined;
  readonly command?: FinishedCommand;
  /** The CRDs in a chart's `crds/` that its upgrade has left as they were. */
  readonly unappliedCrds?: readonly UnappliedCrd[];
  /** The likely mistakes that the step has found in its files. */
  readonly problems?: readonly RuleProblem[];
}

export type StepResult = { readonly input?: StepInput | undefined } & (
  | { readonly ok: true }
  | {
      readonly ok: false;
      readonly errors: readonly StepError[];
      /** Whether only some deliveries have failed, so that the run can go on with the others. */
      readonly isPartial?: boolean;
    }
);

export type ProjectStep = (trial: Trial) => Promise<StepResult>;

/** One version of a project. */
export interface Project {
  readonly install: ProjectStep;
  /** Upgrades an older version to this one. */
  readonly upgrade: ProjectStep;
  /** Used if there is no older version: upgrades the installed version to a copy of itself. */
  readonly upgradeSelf?: ProjectStep;
  /** Rolls a chart's release back to a revision. */
  readonly rollBackTo?: (revision: number) => ProjectStep;
  readonly uninstall?: ProjectStep;
  /** Whether running the upgrade twice is known to be harmless. */
  readonly isRepeatable: boolean;
  /** The first file of plain manifests. */
  readonly firstFile?: Source | undefined;
  /** The parts of a kustomization that could not be rendered. */
  readonly omittedParts?: readonly OmittedPart[];
  /** The Helm release, if the project is a chart. */
  readonly releaseName?: string;
  /** Installs a chart as another release. */
  readonly installAs?: (releaseName: string) => ProjectStep;
  /** Renders a chart's upgrade with the old version's default values, and changes nothing. */
  readonly findReuseError?: (trial: Trial) => Promise<ToolError | undefined>;
  /** Returns the APIs that a chart's templates ask for, and that the cluster did not have. */
  readonly listAbsentApis?: () => readonly string[];
}

// The one place that decides what becomes of a finding. Each finding passes the filters below from
// top to bottom. A filter mostly looks at the finding's facts, which are the tags of facts.ts. For
// example, a typo in a patch that no kustomization lists has the fact `unused-patch`. The filter of
// that name turns the error into a warning, and the later filter `ignore` may still accept it.
//
// docs/reference/validate.md has the same table, with an example for each row.
import { isError } from '../../../client/diagnostics/problem.ts';
import type { Finding } from './finding.ts';
import type { RunFacts } from './run-facts.ts';

interface Filter {
  readonly name: string;
  /**
   * `error` and `warning` set the severity, and the later filters still apply. The others are
   * final:
   * - `accepted`: the user has chosen to tolerate the finding, and the report counts it.
   * - `not checked`: the run cannot tell whether the finding is a real mistake.
   * - `dropped`: the finding is false or irrelevant.
   */
  readonly outcome: 'error' | 'warning' | 'accepted' | 'not checked' | 'dropped';
  /** @param open All findings to which no earlier filter has given a final outcome. */
  readonly applies: (finding: Finding, run: RunFacts, open: readonly Finding[]) => boolean;
  /** Returns a reason for the new severity, which is added to the message. */
  readonly explain?: (finding: Finding) => string;
}

/** If no filter applies, a finding keeps the severity of its check. */
export const filters = [
  {
    // The size limit is that of kubectl's last-applied annotation, which Helm does not write.
    name: 'helm-size',
    outcome: 'dropped',
    applies: ({ diagnostic, facts }) =>
      diagnostic.code === 'too-large-to-apply' && facts.includes('installed-by-helm'),
  },
  {
    // A real installation has another release name than the one that the run makes up.
    name: 'release-name',
    outcome: 'dropped',
    applies: ({ facts }) => facts.includes('from-release-name'),
  },
  {
    // The installation is expected to supply the value, as for `host: CHANGE_ME` in values.yaml.
    name: 'missing-value',
    outcome: 'not checked',
    applies: ({ facts }) => facts.includes('from-missing-value'),
  },
  {
    // A file such as `values-prod.yaml` is meant to be used on top of `values-common.yaml`.
    name: 'base-values',
    outcome: 'dropped',
    applies: ({ facts }) => facts.includes('fixed-by-base-values'),
  },
  {
    // `values-prod.yaml` is valid on top of `values-dev.yaml`, but the two may never be used
    // together.
    name: 'other-values',
    outcome: 'warning',
    applies: ({ facts }) => facts.includes('fixed-by-other-values'),
  },
  {
    // --all-templates has made up the values, and perhaps no real installation sets them.
    name: 'generated-values',
    outcome: 'warning',
    applies: ({ facts }) => facts.includes('from-generated-values'),
  },
  {
    // Only the authors of a downloaded chart can fix a warning in it.
    name: 'pulled-chart',
    outcome: 'dropped',
    applies: ({ diagnostic, facts }) => facts.includes('in-pulled-chart') && !isError(diagnostic),
  },
  {
    name: 'unused-patch',
    outcome: 'warning',
    applies: ({ facts }) => facts.includes('unused-patch'),
    explain: () => 'in a patch that no kustomization uses',
  },
  {
    // A Flux object that no kustomization lists may be a patch, or be completed by one. So it may
    // lack a required field such as `interval`.
    name: 'unlisted-flux-object',
    outcome: 'warning',
    applies: (finding, run) =>
      finding.facts.includes('unlisted-flux-file') &&
      finding.diagnostic.object?.apiVersion.includes('.toolkit.fluxcd.io/') === true &&
      run.isMissingPart(finding),
    explain: () => 'no kustomization lists this file',
  },
  {
    name: 'supplied-elsewhere',
    outcome: 'warning',
    applies: ({ facts }) => facts.includes('may-be-supplied'),
  },
  {
    name: 'undeployed-delivery',
    outcome: 'warning',
    applies: ({ facts }) => facts.includes('undeployed-delivery'),
    explain: () => 'no cluster deploys this',
  },
  {
    // A build also reads files that --exclude matches, such as a vendored base. A finding there is
    // kept only if it concerns the whole build, or is an error that the user's overlay causes.
    name: 'excluded',
    outcome: 'dropped',
    applies: (finding, run) =>
      run.isExcluded(finding) && !concernsWholeBuild(finding) && !run.isErrorOfOverlay(finding),
  },
  {
    // A warning in a file that is not selected, such as a base, is not shown. Warnings from
    // --all-templates are exempt, because they may be in `_helpers.tpl`, and the search of a
    // directory selects only YAML and JSON files.
    name: 'unselected',
    outcome: 'dropped',
    applies: (finding, run) =>
      !isError(finding.diagnostic) &&
      !run.isSelected(finding) &&
      !concernsWholeBuild(finding) &&
      !finding.facts.includes('from-generated-values'),
  },
  {
    // If no cluster deploys a file, as in `archive/`, it may lack parts that an overlay once added.
    // A wrong value stays an error, because people also apply files by hand.
    name: 'undeployed',
    outcome: 'warning',
    applies: (finding, run) => run.isMissingPart(finding) && run.isUndeployed(finding),
    explain: ({ input }) => `no cluster deploys ${input.root ?? 'this'}`,
  },
  {
    // The setting `preprocessed` names files that another tool fills in. In such a file, syntax
    // like `{{ if .PREVIEW }}` is no mistake. A failed build is left to the next filter.
    name: 'preprocessed-template',
    outcome: 'not checked',
    applies: (finding, run) =>
      run.isPreprocessed(finding.diagnostic.file) &&
      run.isInTemplatedDocument(finding) &&
      !isFailedBuild(finding),
  },
  {
    // A build has failed, and one of the files that it reads (`explainedBy`) is preprocessed and
    // has template syntax. --fail-on-unchecked keeps the failure, because the build's objects were
    // not checked.
    name: 'preprocessed-build',
    outcome: 'not checked',
    applies: ({ input: { explainedBy = [] } }, run) =>
      run.options.failOnUnchecked !== true &&
      [...explainedBy].some(
        (file) => run.isPreprocessed(file) && run.listTemplatedDocuments(file).length > 0,
      ),
  },
  {
    // A value such as `shop.$ZONE` is invalid only until the other tool has filled it in.
    name: 'preprocessed-value',
    outcome: 'not checked',
    applies: ({ diagnostic, facts }, run) =>
      facts.includes('from-placeholder') && run.isPreprocessed(diagnostic.file),
  },
  {
    name: 'fail-on-unchecked',
    outcome: 'error',
    applies: ({ diagnostic }, { options }) =>
      diagnostic.code === 'not-built' && options.failOnUnchecked === true,
  },
  {
    name: 'ignore',
    outcome: 'accepted',
    applies: (finding, run) => run.isIgnored(finding),
  },
  {
    // A `missing-schema` with a hint is kept, because the hint says that the kind is probably
    // misspelled, or why its schema could not be loaded.
    name: 'ignore-missing-schemas',
    outcome: 'not checked',
    applies: ({ diagnostic: { code, hint } }, { options }) =>
      code === 'missing-schema' && hint === undefined && options.ignoreMissingSchemas === true,
  },
  {
    name: 'baseline',
    outcome: 'accepted',
    applies: (finding, run, open) => run.isInBaseline(finding, open),
  },
  {
    // A failed build is redundant if its cause, such as broken YAML, is reported. An accepted cause
    // must not hide a build that newly fails, so this filter comes after `ignore` and `baseline`.
    name: 'explained-build',
    outcome: 'dropped',
    applies: (finding, _, open) => isExplained(finding, open),
  },
] as const satisfies readonly Filter[];

/** Only the input of a failed build has `explainedBy`, the files that the build reads. */
const isFailedBuild = ({ input }: Finding): boolean => input.explainedBy !== undefined;

/**
 * Whether a finding is about a whole build: a skipped build, or a kustomization's own mistake such
 * as a missing file. Such a finding matters whichever file of the build is selected.
 */
const concernsWholeBuild = ({ diagnostic, input }: Finding): boolean =>
  diagnostic.code === 'not-built' || (input.role === 'findings-only' && input.root !== undefined);

/** An error with one of these codes also fails the build, whose own message is less clear. */
const buildStoppers = ['syntax', 'encoding', 'repeated-key', 'not-an-object', 'wrong-type'];

/** Whether `failure` is a failed build, and `others` has an error that causes it. */
export function isExplained(failure: Finding, others: readonly Finding[]): boolean {
  const filesOfBuild = failure.input.explainedBy;
  if (filesOfBuild === undefined) return false;
  // The cause is any error in the file at which the failure is reported, or an error that stops
  // kustomize in any file that the build reads.
  const isCause = ({ diagnostic: { file, code } }: Finding): boolean =>
    file === failure.diagnostic.file || (buildStoppers.includes(code) && filesOfBuild.has(file));
  return others.filter((it) => isError(it.diagnostic) && !isFailedBuild(it)).some(isCause);
}

type FilterName = (typeof filters)[number]['name'];

export interface Decisions {
  /** The errors and warnings that remain after all filters. */
  readonly reported: readonly Finding[];
  /**
   * Returns the findings that the named filters have taken out of the report, by giving them a
   * final outcome.
   */
  readonly endedBy: (...names: FilterName[]) => Finding[];
}

export function applyFilters(findings: readonly Finding[], run: RunFacts): Decisions {
  const table: readonly Filter[] = filters;
  const ended = new Map<string, Finding[]>();
  let open = findings;
  for (const { name, outcome, applies, explain } of table) {
    const matches = new Set(open.filter((it, _, all) => applies(it, run, all)));
    if (matches.size === 0) continue;
    if (outcome === 'error' || outcome === 'warning') {
      open = open.map((it) => (matches.has(it) ? withSeverity(it, outcome, explain?.(it)) : it));
    } else {
      ended.set(name, [...matches]);
      open = open.filter((it) => !matches.has(it));
    }
  }
  return { reported: open, endedBy: (...names) => names.flatMap((it) => ended.get(it) ?? []) };
}

function withSeverity(
  finding: Finding,
  severity: 'error' | 'warning',
  reason: string | undefined,
): Finding {
  const { diagnostic } = finding;
  const message = reason === undefined ? diagnostic.message : `${diagnostic.message} (${reason})`;
  return { ...finding, diagnostic: { ...diagnostic, severity, message } };
}

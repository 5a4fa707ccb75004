// The one place that decides what becomes of a finding. docs/reference/validate.md has the same table.
import { isError } from '../../../client/diagnostics/problem.js';
import type { Finding } from './finding.js';
import type { RunFacts } from './run-facts.js';

interface Filter {
  readonly name: string;
  /** `error` and `warning` set the severity, and the later filters still apply. The others are final. */
  readonly outcome: 'error' | 'warning' | 'accepted' | 'not checked' | 'dropped';
  /** @param open All findings for which the earlier filters have no final outcome. */
  readonly applies: (finding: Finding, run: RunFacts, open: readonly Finding[]) => boolean;
  /** Returns a reason for the new severity, which is added to the message. */
  readonly explain?: (finding: Finding) => string;
}

/** The filters apply from top to bottom. If none does, a finding keeps the severity of its check. */
export const filters = [
  {
    // The limit is that of kubectl's last-applied annotation, which Helm does not write.
    name: 'helm-size',
    outcome: 'dropped',
    applies: ({ diagnostic, facts }) =>
      diagnostic.code === 'too-large-to-apply' && facts.includes('installed-by-helm'),
  },
  {
    name: 'release-name',
    outcome: 'dropped',
    applies: ({ facts }) => facts.includes('from-release-name'),
  },
  {
    name: 'missing-value',
    outcome: 'not checked',
    applies: ({ facts }) => facts.includes('from-missing-value'),
  },
  {
    name: 'base-values',
    outcome: 'dropped',
    applies: ({ facts }) => facts.includes('fixed-by-base-values'),
  },
  {
    // The other file may belong to another environment.
    name: 'other-values',
    outcome: 'warning',
    applies: ({ facts }) => facts.includes('fixed-by-other-values'),
  },
  {
    // It is possible that no real installation sets those values.
    name: 'generated-values',
    outcome: 'warning',
    applies: ({ facts }) => facts.includes('from-generated-values'),
  },
  {
    // Such a warning is for the chart's authors.
    name: 'pulled-chart',
    outcome: 'dropped',
    applies: ({ diagnostic, facts }) => facts.includes('in-pulled-chart') && !isError(diagnostic),
  },
  {
    // Earlier releases did not render charts in `validate .`, and such a run must still pass with
    // --fail-on-warning.
    name: 'unrequested-chart',
    outcome: 'not checked',
    applies: ({ diagnostic: { code }, facts }) =>
      facts.includes('unrequested-chart') && (code === 'missing-schema' || code === 'not-built'),
  },
  {
    name: 'unused-patch',
    outcome: 'warning',
    applies: ({ facts }) => facts.includes('unused-patch'),
    explain: () => 'in a patch that no kustomization uses',
  },
  {
    // Patches often supply fields such as `interval`.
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
    // An error in an excluded file, such as a vendored base, is kept if the user's overlay causes
    // it.
    name: 'excluded',
    outcome: 'dropped',
    applies: (finding, run) =>
      run.isExcluded(finding) && !concernsWholeBuild(finding) && !run.isErrorOfOverlay(finding),
  },
  {
    // A warning from generated values is kept, because it may be in `_helpers.tpl`, and a search
    // selects only YAML and JSON files.
    name: 'unselected',
    outcome: 'dropped',
    applies: (finding, run) =>
      !isError(finding.diagnostic) &&
      !run.isSelected(finding) &&
      !concernsWholeBuild(finding) &&
      !finding.facts.includes('from-generated-values'),
  },
  {
    // A wrong value stays an error, because people also apply files by hand.
    name: 'undeployed',
    outcome: 'warning',
    applies: (finding, run) => run.isMissingPart(finding) && run.isUndeployed(finding),
    explain: ({ input }) => `no cluster deploys ${input.root ?? 'this'}`,
  },
  {
    name: 'preprocessed-template',
    outcome: 'not checked',
    applies: (finding, run) =>
      run.isPreprocessed(finding.diagnostic.file) &&
      run.isInTemplate(finding) &&
      finding.input.explainedBy === undefined,
  },
  {
    name: 'preprocessed-build',
    outcome: 'not checked',
    applies: ({ input: { explainedBy = [] } }, run) =>
      run.options.failOnUnchecked !== true &&
      [...explainedBy].some(
        (file) => run.isPreprocessed(file) && run.listTemplates(file).length > 0,
      ),
  },
  {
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
    // A warning with a hint is kept: the kind is probably misspelled, or its schema failed to load.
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
    // This comes last, so that an accepted error cannot hide a build that newly fails.
    name: 'explained-build',
    outcome: 'dropped',
    applies: (finding, _, open) => isExplained(finding, open),
  },
] as const satisfies readonly Filter[];

/**
 * Whether a finding is about a whole build, so that it matters whichever of its files is selected.
 */
const concernsWholeBuild = ({ diagnostic, input }: Finding): boolean =>
  diagnostic.code === 'not-built' || (input.role === 'findings-only' && input.root !== undefined);

/** An error with one of these codes also fails the build, whose own message is less clear. */
const buildStoppers = ['syntax', 'encoding', 'repeated-key', 'not-an-object', 'wrong-type'];

/** Whether the finding is a failed build, and one of the others is an error that causes it. */
export function isExplained(failure: Finding, others: readonly Finding[]): boolean {
  const files = failure.input.explainedBy;
  if (files === undefined) return false;
  return others
    .filter(({ diagnostic, input }) => isError(diagnostic) && input.explainedBy === undefined)
    .some(
      ({ diagnostic: { file, code } }) =>
        file === failure.diagnostic.file || (buildStoppers.includes(code) && files.has(file)),
    );
}

type FilterName = (typeof filters)[number]['name'];

export interface Decisions {
  /** The errors and warnings. */
  readonly reported: readonly Finding[];
  /** Returns the findings to which these filters have given their final outcome. */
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

// The reports of `frontdesk try` as SARIF.
import { allRules, assumptionSummaries } from '../../checkers/try/rules/all-rules.ts';
import { formatSarifLog, type RuleTexts } from '../output/sarif.ts';
import { listDiagnostics, type NamedReport } from './diagnostics.ts';

/** `id` names a rule, an assumption, or the errors that belong to no rule. */
function findTexts(id: string): RuleTexts {
  const acceptance = `To accept it, pass --ignore ${id}.`;
  const rule = allRules.find(({ name }) => name === id);
  if (rule !== undefined)
    return {
      summary: rule.summary,
      help: `Example: ${rule.example} Fix: ${rule.fix} ${acceptance}`,
    };
  const assumption = assumptionSummaries.get(id);
  if (assumption !== undefined)
    return {
      summary: `A note that rests on the assumption ${id}.`,
      help: `${assumption} ${acceptance}`,
    };
  return {
    summary: 'The run failed.',
    help: 'The project could not be read, or one of its phases failed.',
  };
}

export const formatSarif = (cases: readonly NamedReport[]): string =>
  formatSarifLog(listDiagnostics(cases), findTexts);

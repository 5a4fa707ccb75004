// Finds the mistakes in the editor's text as `frontdesk validate` does, without a request.
import type { Diagnostic } from '../../client/diagnostics/diagnostic.ts';
import { describeDiagnostic } from '../../client/diagnostics/render.ts';
import type { Problem } from './types.ts';

/** A longer text is checked only when it is applied, because the check would delay typing. */
const maxLength = 64 << 10;

export const toProblem = (diagnostic: Diagnostic): Problem => ({
  severity: diagnostic.severity,
  message: describeDiagnostic(diagnostic),
  line: undefined,
  ...diagnostic.range,
});

export async function findMistakes(text: string): Promise<Problem[]> {
  if (text.length > maxLength) return [];
  // The rules are loaded on first use, so that the page starts sooner.
  const { checkFile } = await import('../../client/diagnostics/check-file.ts');
  const { KindCatalog } = await import('../../client/diagnostics/kind-catalog.ts');
  const { diagnostics } = checkFile('', text, new KindCatalog());
  // The cluster may have the CRD of a kind that the text does not define.
  return diagnostics
    .filter(({ code }) => code !== 'missing-schema')
    .map((diagnostic) => ({ ...toProblem(diagnostic), fixes: diagnostic.fixes }));
}

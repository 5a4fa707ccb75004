// The reports of `frontdesk try` as annotations of GitHub Actions.
import { formatAnnotation } from '../output/github.ts';
import { listDiagnostics, type NamedReport } from './diagnostics.ts';

export { defuseCommands } from '../output/github.ts';

export const formatGithub = (cases: readonly NamedReport[]): string =>
  listDiagnostics(cases)
    .map((annotation) => formatAnnotation('try', annotation))
    .join('');

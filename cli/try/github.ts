// The reports of `frontdesk try` as annotations of GitHub Actions.
import { formatAnnotation } from '../output/github.js';
import { listDiagnostics, type NamedReport } from './diagnostics.js';

export { defuseCommands } from '../output/github.js';

export const formatGithub = (cases: readonly NamedReport[]): string =>
  listDiagnostics(cases)
    .map((annotation) => formatAnnotation('try', annotation))
    .join('');

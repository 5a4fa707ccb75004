// Decides which changes on the disk concern an editor's checks.
import { basename, resolve, sep } from 'node:path';
import { isIgnoredByGit } from '../../repository/find-files.js';
import type { Survey } from '../host.js';

export type DiskChange = 'content' | 'existence';

const searchedName = /\.(?:ya?ml|json)$|^(?:Kustomization|\.gitignore|\.sourceignore)$/i;

/** Whether a search of the repository may find something else after the change. */
export const affectsSearch = (path: string, change: DiskChange): boolean =>
  (change === 'existence' || searchedName.test(basename(path))) && !isIgnoredByGit(path);

/** The lists are kept, because each of many changes asks for them. */
const sourcesBySurvey = new WeakMap<Survey, string[]>();

/** Returns the charts, and the files that kustomizations name. They count even if git ignores them. */
export function listSources(survey: Survey): string[] {
  const known = sourcesBySurvey.get(survey);
  if (known !== undefined) return known;
  const named = (survey.index?.listTrees() ?? [])
    .flatMap(({ references }) => references)
    .filter(({ target }) => target.type !== 'kustomization' && target.type !== 'inline')
    .map(({ directory, name }) => resolve(directory, name));
  const sources = [...new Set([...survey.charts, ...named])];
  sourcesBySurvey.set(survey, sources);
  return sources;
}

/** Whether two absolute paths are equal, or one is below the other. */
export const overlaps = (a: string, b: string): boolean =>
  (a + sep).startsWith(b + sep) || (b + sep).startsWith(a + sep);

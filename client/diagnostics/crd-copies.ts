// A repository may keep several copies of a CRD, such as those of its earlier releases.
import { getString } from '../../apiserver/apimachinery/field-accessors.ts';
import { checkObject, type ObjectContext } from './check-object.ts';
import type { KindCatalog } from './kind-catalog.ts';
import { isError, type Problem } from './problem.ts';
import type { Subject } from './wording.ts';

const countErrors = (problems: readonly Problem[]): number => problems.filter(isError).length;

/** Names the copy that rejects an object. If an equally good one accepts it, that is only a warning. */
export function weighCrdCopies(
  problems: Problem[],
  subject: Subject,
  context: ObjectContext & { readonly catalog: KindCatalog },
): Problem[] {
  const { catalog } = context;
  const [apiVersion = '', kind = ''] = ['apiVersion', 'kind'].map((it) =>
    getString(subject.object, it),
  );
  const file = problems.some(isError) ? catalog.findCrdFile({ apiVersion, kind }) : undefined;
  if (file === undefined) return problems;
  // The copy with the fewest errors is most likely the one that the object is written for.
  let closest = { file, problems };
  let accepting: string | undefined;
  for (const copy of catalog.serveOtherCopies({ apiVersion, kind })) {
    const found = checkObject(subject, { ...context, resource: copy.resource });
    if (countErrors(found) === 0) {
      accepting = copy.file;
      break;
    }
    if (countErrors(found) < countErrors(closest.problems))
      closest = { file: copy.file, problems: found };
  }
  return closest.problems.map((problem) => {
    if (!isError(problem)) return problem;
    const message = `${problem.message} (by the CRD of ${closest.file})`;
    if (accepting === undefined) return { ...problem, message };
    const hint = `the CRD of ${accepting} accepts it; choose one with --crds`;
    return { ...problem, severity: 'warning', message, hint, changes: undefined };
  });
}

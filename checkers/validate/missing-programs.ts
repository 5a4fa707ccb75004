// Turns the programs that a run needed and could not start into errors of the run. A chart that is
// skipped for lack of Helm may have any mistake, so the run must not pass.
import type { Renderer } from '../repository/model/not-rendered.ts';

export interface MissingRenderer {
  readonly program: Renderer;
  /** The delivery that needs the program, such as `charts/web` or `HelmRelease shop/web`. */
  readonly subject: string;
}

const installPages: Readonly<Record<Renderer, string>> = {
  helm: 'https://helm.sh/docs/intro/install/',
  'kubectl or kustomize': 'https://kubernetes.io/docs/tasks/tools/',
};

/** Returns one error for each program. */
export function describeMissingPrograms(missing: readonly MissingRenderer[]): string[] {
  return Array.from(
    Map.groupBy(missing, ({ program }) => program),
    ([program, all]) => {
      const [first = '', ...others] = [...new Set(all.map(({ subject }) => subject))].sort();
      const subjects = others.length === 0 ? first : `${first} and ${others.length} more`;
      return `rendering ${subjects} needs ${program} on PATH; see ${installPages[program]}`;
    },
  ).sort();
}

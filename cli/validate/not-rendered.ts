// Says how many charts and deliveries were not rendered, why, and what would check them.
import { usesRemoteCharts } from '../../checkers/validate/prepare-run.ts';
import type {
  NotRenderedSource,
  ValidateOptions,
  ValidateReport,
} from '../../checkers/validate/types.ts';
import { pluralize } from '../../runtime/text/pluralize.ts';

/** Reasons beyond these are counted together. */
const maxLines = 8;

const phrases: Readonly<Record<Exclude<NotRenderedSource['cause'], 'other'>, string>> = {
  remote:
    'with a remote chart or source; use --download for a chart, or --source for a Flux source',
  'missing-dependency': 'with missing dependencies; run helm dependency build',
  'needs-values': 'with incomplete values; use --each-values',
};

const maxListedNames = 5;

export const listFirst = (names: readonly string[]): string =>
  names.slice(0, maxListedNames).join(', ') +
  (names.length > maxListedNames ? ` and ${names.length - maxListedNames} more` : '');

export const countDeliveries = (count: number): string =>
  count === 1 ? '1 delivery' : `${count} deliveries`;

/** Returns lines such as `2 charts with missing dependencies; run helm dependency build`. */
export function summarizeNotRendered(
  { notRendered: sources = [] }: ValidateReport,
  options: ValidateOptions,
): string[] {
  // After a download, only the reason tells what is still missing, such as another prefix.
  const explainsRemote = usesRemoteCharts({ options });
  const phraseOf = ({ cause, reason }: NotRenderedSource): string =>
    cause === 'other' || (cause === 'remote' && explainsRemote)
      ? `, because ${reason}`
      : ` ${phrases[cause]}`;
  const groups = [...Map.groupBy(sources, (it) => it.type + phraseOf(it)).values()];
  groups.sort((a, b) => b.length - a.length);
  const lines = groups.slice(0, maxLines).flatMap(([first, ...others]) => {
    if (first === undefined) return [];
    const count = others.length + 1;
    const things = first.type === 'chart' ? pluralize(count, 'chart') : countDeliveries(count);
    // Incomplete values may be a mistake, so the user must see which they are.
    if (count === 1 || first.cause === 'needs-values')
      return `${things} (${listFirst([first, ...others].map(({ name }) => name))})${phraseOf(first)}`;
    return things + phraseOf(first).replace(/^, because/, ', each because');
  });
  const rest = groups.slice(maxLines).flat().length;
  return rest === 0 ? lines : [...lines, `${rest} more charts or deliveries, which -o json lists`];
}

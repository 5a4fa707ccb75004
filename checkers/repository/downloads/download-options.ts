// The options that let `try` and `validate` read beyond the repository. A pull request can change the
// settings file, so none of them is a setting.
import { existsSync, statSync } from 'node:fs';
import { switchFlag, textFlag } from '../../../cluster/flags/parser/flag-builders.ts';
import { nonEmpty } from '../../../cluster/flags/parser/value-parsers.ts';
import { UsageError } from '../../../runtime/options/flag-parser.ts';
import {
  aString,
  oneOfTypes,
  stringOrStrings,
} from '../../../runtime/options/option-validation.ts';
import { separateValues, type OptionNamer, type OptionTable } from '../../option-table.ts';
import { parseUrlPrefix, type UrlPrefix } from './url-prefix.ts';

export interface DownloadSettings {
  readonly download?: boolean | undefined;
  readonly downloadPrefixes: readonly UrlPrefix[];
  readonly chartCache?: string | undefined;
  /** When the run began, in Unix time. A range that has been resolved since then is reused. */
  readonly startedAtMs: number;
  /** The limit for one pull. */
  readonly timeoutMs: number;
  readonly signal?: AbortSignal | undefined;
  readonly log: (line: string) => void;
}

function parseLocalSource(assignment: string): { name: string; directory: string } {
  const [, name, directory] = /^([^/=]+\/[^/=]+)=(.+)$/s.exec(assignment) ?? [];
  if (name === undefined || directory === undefined) throw new Error('expected NAMESPACE/NAME=DIR');
  return { name, directory };
}

export const downloadOptionTable = {
  download: {
    type: oneOfTypes('true or false', 'boolean'),
    flag: switchFlag('Pull the remote charts and dependencies that the cache lacks, with helm.'),
  },
  downloadFrom: {
    type: stringOrStrings,
    flag: {
      ...textFlag(
        'PREFIX',
        'Like --download, only for URLs with this prefix, such as oci://ghcr.io/acme. Plain HTTP needs an http:// prefix. Repeatable.',
      ),
      ...separateValues,
    },
    parseEach: parseUrlPrefix,
  },
  chartCache: {
    type: aString,
    flag: textFlag(
      'DIR',
      "Directory of pulled charts. Defaults to frontdesk/charts in the user's cache directory.",
    ),
    parse: nonEmpty,
  },
  source: {
    type: stringOrStrings,
    flag: {
      ...textFlag(
        'NAMESPACE/NAME=DIR',
        'Local directory with the files of a Flux GitRepository or OCIRepository. Repeatable.',
      ),
      ...separateValues,
    },
    parseEach: parseLocalSource,
  },
} satisfies OptionTable;

export function requireSourceDirectories(
  sources: readonly { directory: string }[],
  nameOf: OptionNamer,
): void {
  for (const { directory } of sources)
    if (!existsSync(directory) || !statSync(directory).isDirectory())
      throw new UsageError(`${nameOf('source')}: ${directory} is not a directory`, 'source');
}

// The parts that the HTML reports of `try` and `test-controller` share.
import { describeObject, type Note } from '../../checkers/report.ts';
import { writeReportFile } from '../../cluster/server/report-file.ts';
import { quoteArgument } from '../../runtime/shell/terminal-shell.ts';
import { buildReport, renderReport, type ReportInput } from '../../console/report/build-report.ts';
import type { ReportFinding } from '../../console/report/report-types.ts';

export const formatCommand = (name: string, argv: readonly string[]): string =>
  ['frontdesk', name, ...argv.map(quoteArgument)].join(' ');

export const findingsOfNotes = (notes: readonly Note[]): ReportFinding[] =>
  notes
    .filter(({ ignored }) => ignored !== true)
    .map(({ assumption, object, message }) => ({
      outcome: 'note',
      title: `${describeObject(object)}: ${assumption}`,
      text: message,
      objectName: object?.name,
    }));

/** A failure fails the command, whatever its verdict, which is already printed. */
export async function writeHtmlReport(
  path: string,
  collect: () => Promise<ReportInput> | ReportInput,
): Promise<void> {
  await writeReportFile(path, await renderReport(await buildReport(await collect())));
}

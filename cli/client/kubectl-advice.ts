// The error for a command, flag or format that kubectl has and frontdesk does not.
import { resolve } from 'node:path';
import { shellQuote } from '../../apiserver/apimachinery/shell-quote.js';
import { UsageError } from '../../runtime/flag-parser.js';
import { printable } from '../../runtime/sanitize.js';

/**
 * The message ends with an `export` line, because kubectl would otherwise act on the cluster in
 * ~/.kube/config.
 */
export function useKubectlError(problem: string, argv: readonly string[]): UsageError {
  const args = argv.flatMap((word) => word.split(/(?<=^--kubeconfig)=/));
  const flagValue = args.find((_word, index) => args[index - 1] === '--kubeconfig');
  const kubeconfig =
    [flagValue && resolve(flagValue), process.env['KUBECONFIG']].find(Boolean) ??
    resolve('frontdesk-data', 'kubeconfig');
  return new UsageError(
    `${problem}; use kubectl for this, after you run:\n` +
      `  export KUBECONFIG=${printable(shellQuote(kubeconfig))}`,
  );
}

// The advice for a command, flag or format that kubectl has and frontdesk does not.
import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { terminalShell } from '../../runtime/shell/terminal-shell.ts';
import { printable } from '../../runtime/text/sanitize.ts';

/**
 * Returns the advice for a KubectlOnlyError. Unless $KUBECONFIG or --context names the cluster,
 * it ends with a line that sets it, because kubectl would otherwise act on the one in ~/.kube/config.
 */
export function adviseKubectl(argv: readonly string[], exported = ''): string {
  const args = argv.flatMap((word) => word.split(/(?<=^--kubeconfig)=/));
  const flagValue = args.find((_word, index) => args[index - 1] === '--kubeconfig') ?? '';
  const named = flagValue === '' ? exported : resolve(flagValue);
  const hasContext = args.some((word) => /^--context(?:=|$)/.test(word));
  if (named === exported && (named !== '' || hasContext)) return 'use kubectl for this';
  const kubeconfig = named === '' ? resolve('frontdesk-data', 'kubeconfig') : named;
  if (named === '' && !existsSync(kubeconfig))
    return "use kubectl for this, after you set KUBECONFIG to your cluster's kubeconfig";
  const command = terminalShell(process.stderr).setVariables({ KUBECONFIG: kubeconfig });
  return `use kubectl for this, after you run:\n  ${printable(command)}`;
}

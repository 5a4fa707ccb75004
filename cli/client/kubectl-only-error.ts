import { UsageError } from '../../runtime/options/flag-parser.ts';

/**
 * The error for a command, flag or format that kubectl has and frontdesk does not. The message names
 * only the problem. The program that prints it adds what to do.
 */
export class KubectlOnlyError extends UsageError {}

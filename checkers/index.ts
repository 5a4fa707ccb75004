// The entry point of the `frontdesk` package. The code of a checker is loaded at its first call.
export * from '../cluster/index.js';
export type { CheckerReport, Coverage, FailOptions, Note, ObjectName, Severity } from './report.js';

// Turns the requests of all runs into findings about the RBAC rules of the controller's
// ServiceAccount, and into the list of its unused permissions.
import { quoteArgument } from '../../../runtime/shell/terminal-shell.ts';
import { collectEvidence } from '../run/evidence.ts';
import { judgeDenial, PermissionUse } from '../run/permissions.ts';
import type { Run } from '../run/run.ts';
import type { ServiceAccountRef } from '../run/settings.ts';
import type { Results } from './results.ts';

export class PermissionAudit {
  readonly #account: ServiceAccountRef;
  readonly #results: Results;
  readonly #use = new PermissionUse();
  /** The permissions whose denial has been reported, so that each gives only one finding. */
  readonly #denied = new Set<string>();

  constructor(account: ServiceAccountRef, results: Results) {
    this.#account = account;
    this.#results = results;
  }

  readGrants({ environment }: Run): Promise<void> {
    return this.#use.readGrants(environment.client, this.#account);
  }

  /** Records which permissions an ended run has used or was denied. */
  inspect(run: Run, id: string): { hasFinding: boolean } {
    const { streamedResources } = run.tracker;
    const { recorder } = run.environment.cluster;
    let hasFinding = false;
    // In an upgrade, the roles are those of the new version.
    for (const record of run.requestsOfCurrentVersion()) {
      this.#use.recordUse(record, streamedResources);
      const denial = judgeDenial(record, recorder, run.settings.scenario.optionalPermissions);
      if (denial.type === 'note') this.#results.addNote(denial.note);
      if (denial.type !== 'finding' || this.#denied.has(denial.permission)) continue;
      const { permission } = denial;
      this.#denied.add(permission);
      hasFinding = true;
      this.#results.addFinding(id, {
        type: 'denied-request',
        summary: `RBAC denied "${permission}"`,
        differences: [record.message ?? ''],
        subjects: [{ object: permission }],
        hint: `If the controller works without it, pass --optional-permission ${quoteArgument(permission)}`,
        // The excerpt starts with the denied request.
        ...collectEvidence(run, record.id - 1),
      });
    }
    return { hasFinding };
  }

  unused(): string[] {
    return this.#use.unused();
  }
}

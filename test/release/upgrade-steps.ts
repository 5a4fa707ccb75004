// The steps of CHANGELOG.md that a reader of the last release's manual must follow. Each is applied
// to the release's files before its tests run, so a page is still tested to its end, and the step
// is shown to work. A failure that has no step in the changelog needs a fix, not an entry here.

export interface UpgradeStep {
  /** A phrase of the entry in CHANGELOG.md. */
  readonly entry: string;
  /** A page, example or test of the release. */
  readonly file: string;
  readonly before: string;
  readonly after: string;
}

export const upgradeSteps: readonly UpgradeStep[] = [];

// The types of a chart on its way to Helm: pulled, completed with its dependencies, and prepared.
import type { FilePosition } from '../../../apiserver/apimachinery/manifest-reader.ts';

export interface PulledChart {
  /** The archive in the cache. A chart that is copied from git has its directory here too. */
  readonly archive: string;
  /** A temporary directory with the archive's files. */
  readonly directory: string;
  /** For "Checked", such as `web 1.4.0 from https://charts.example.com`. */
  readonly description: string;
  /** Set if the repository could not be asked whether a range or a tag has moved. It says why. */
  readonly refreshFailure?: string;
}

export interface RemoteChart {
  /** Such as `https://charts.example.com` or `oci://registry.example.com/charts`. */
  readonly repository: string;
  readonly name: string;
  readonly version: ChartVersion;
  /** Whether the source says that its registry speaks plain HTTP, as Flux's `insecure` does. */
  readonly isInsecure?: boolean;
  /** Whether an exact version is a tag, for which `v1.2.3` and `1.2.3` differ. */
  readonly isTag?: boolean;
}

/** An exact version and a digest always mean the same chart. A range and an OCI tag can move. */
export interface ChartVersion {
  readonly type: 'exact' | 'digest' | 'range' | 'tag';
  readonly text: string;
}

/** Provides remote charts. */
export interface ChartProvider {
  /** @throws ChartUnavailable */
  resolve(chart: RemoteChart): Promise<PulledChart>;
  /** Resolves to the URL that `helm repo add` has given this alias. */
  findRepositoryUrl(alias: string): Promise<string | undefined>;
}

export interface CompleteChart {
  /** The chart's own directory if it lacks nothing, and otherwise the copy. */
  readonly path: string;
  readonly dependencies: readonly PulledChart[];
  readonly outdated: readonly OutdatedDependency[];
  readonly omitted?: readonly OmittedDependency[];
}

/** A missing dependency, for which the copy has an empty chart. */
export interface OmittedDependency {
  /** It completes "not rendered, because". */
  readonly reason: string;
  /** The paths of the values that can switch it off, separated by commas. */
  readonly condition: string;
}

/** A dependency with which the chart was rendered, although `helm dependency build` would not give it. */
export interface OutdatedDependency {
  /** It completes "was rendered with". */
  readonly description: string;
  readonly position: FilePosition;
  readonly isUnpublished?: boolean;
  /** Whether that command would fail. */
  readonly isRefused?: boolean;
}

export interface AskedApis {
  /** Whether a template reads `.Capabilities.APIVersions` at all. */
  readonly readsCapabilities: boolean;
  /** Each is `GROUP/VERSION` or `GROUP/VERSION/KIND`. */
  readonly names: readonly string[];
  /** The built-in APIs, each as `GROUP/VERSION`. `names` has only those that a CRD can provide. */
  readonly builtInNames: readonly string[];
}

/** The part of a release that does not depend on its name and values. */
export interface PreparedChart {
  /** The directory or archive to give to Helm. */
  readonly path: string;
  /** The name in Chart.yaml. */
  readonly name: string;
  readonly digest: string;
  readonly complete: CompleteChart;
  /** The names of the chart and the subcharts whose values.schema.json lacks its remote parts in `path`. */
  readonly partialSchemas: readonly string[];
  readonly askedApis: AskedApis;
  readonly mayDefineGroup: (group: string) => boolean;
}

/** The parts of a release that come from a repository or a registry. */
export interface Downloads extends Omit<CompleteChart, 'path'> {
  /** The chart itself, with the position of the HelmRelease or the Application that names it. */
  readonly chart?: PulledChart | undefined;
  readonly declaration?: FilePosition | undefined;
}

/** The values of an installation or an upgrade, as the user has given them. */
export interface ChartValues {
  readonly files: readonly string[];
  readonly set: readonly string[];
  readonly setString: readonly string[];
}

/** The templates get these as `.Capabilities`, in addition to the APIs that an entry names. */
export interface Capabilities {
  readonly kubeVersion: string | undefined;
  readonly apiVersions: readonly string[];
  /** Whether a CRD of the project provides a further API, for which a chart asks. */
  readonly hasCrd?: (api: string) => boolean;
  /** Whether a chart that refuses to render without an API is given that API. */
  readonly mayHaveOtherCrds?: boolean;
}

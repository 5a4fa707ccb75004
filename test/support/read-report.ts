// Reads the data of an HTML report without a browser.
import { unpackReport } from '../../console/report/packed-report.ts';

export const readReport = (html: string) =>
  unpackReport(JSON.parse(/<script id="report-data"[^>]*>(.*?)<\/script>/s.exec(html)[1]));

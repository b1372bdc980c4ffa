import { invalid } from '../../model/checks.ts';
import { fromJson, toJson } from '../../model/json.ts';

/** The caller may change its data before the job is sent. */
export function copyOfData(data: unknown): unknown {
  const json = toJson(data);
  if (json === undefined) throw invalid('a job needs data that JSON can hold, such as null');
  return fromJson(json);
}

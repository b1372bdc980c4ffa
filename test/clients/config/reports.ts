/** Collects the messages of the errors that a configuration reports. */
export function collectReports(): { messages: string[]; onError: (error: unknown) => void } {
  const messages: string[] = [];
  return { messages, onError: (error) => void messages.push((error as Error).message) };
}

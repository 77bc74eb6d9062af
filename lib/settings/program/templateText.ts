/** What the settings need to know about the text of a template. The members render it. */

/** The comments, string literals, words and other characters in the actions of a template. */
function tokensOf(template: string): string[] {
  const actions = template.match(/\{\{.*?\}\}/gs) ?? [];
  return actions.flatMap(
    (action) => action.match(/\/\*.*|"(?:\\.|[^"\\])*"|`[^`]*`|[$\w]+|\S/gs) ?? [],
  );
}

function listsMembers(token: string): boolean {
  return token === "members" || token === "allMembers";
}

export function usesMemberList(template: string): boolean {
  return tokensOf(template).some(listsMembers);
}

/** The string literals that directly follow `members` or `allMembers`. */
export function groupsNamedIn(template: string): string[] {
  let isArgument = false;
  return tokensOf(template).flatMap((token) => {
    if (isArgument && /^["`]/.test(token)) return [token.slice(1, -1)];
    isArgument = listsMembers(token);
    return [];
  });
}

/** Something that only one setting can have, such as `TCP port 80`. */
interface Claim {
  readonly setting: string;
  readonly wanted: string;
}

/** An error for each claim that repeats an earlier one. */
export function claimErrors(claims: readonly Claim[], advice: string): string[] {
  return claims.flatMap((claim) => {
    const first = claims.find(({ wanted }) => wanted === claim.wanted)!;
    if (first === claim) return [];
    return `${first.setting} and ${claim.setting} both want ${claim.wanted}; ${advice}`;
  });
}

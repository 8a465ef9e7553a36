/** @param {string | number} value a number that is not finite gives an empty cell */
function cell(value) {
  if (typeof value === "number") return Number.isFinite(value) ? String(value) : "";
  const line = value.replace(/\p{Cc}+/gu, " ");
  const guarded = /^\s*[=+\-@]/.test(line) ? `'${line}` : line;
  return /[",;]/.test(guarded) ? `"${guarded.replaceAll('"', '""')}"` : guarded;
}

/**
 * Downloads rows as CSV. A string that a spreadsheet would evaluate gets a leading apostrophe.
 * @param {string} filename
 * @param {(string | number)[][]} rows
 */
export function downloadCSV(filename, rows) {
  const link = document.createElement("a");
  link.href = URL.createObjectURL(new Blob([rows.map((row) => `${row.map(cell).join()}\n`).join("")], { type: "text/csv" }));
  link.download = filename;
  link.click();
  setTimeout(() => URL.revokeObjectURL(link.href), 10_000);
}

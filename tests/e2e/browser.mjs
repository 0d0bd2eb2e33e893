// What the scripts that drive the web page share.
import { createInterface } from 'node:readline'

let answers

// Prints the word for what should happen to the cluster next. Returns the line with which the test answers when it has.
export async function cluster(step) {
  answers ??= createInterface({ input: process.stdin })[Symbol.asyncIterator]()
  console.log(step)
  return (await answers.next()).value
}

// What a person could not see without scrolling the page sideways. Logs and pictures scroll inside their own frames.
export const outside = (page, windowWidth) => page.evaluate((edge) => [...document.querySelectorAll('body *')].flatMap((element) => {
  const { left, right, width, height } = element.getBoundingClientRect()
  const seen = width > 1 && height > 1 && !element.parentElement.closest('.logs, .picture')
  return seen && (left < 0 || right > edge + 1) ? [`${element.localName} "${element.textContent.slice(0, 60)}" ends at ${Math.round(right)}`] : []
}), windowWidth)

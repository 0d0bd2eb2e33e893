"""The part of tools/build that configures and compiles: build_run.py PRESET [TARGET...].

It chooses the number of jobs, takes edited files out of their batches, says how long the build will take, and shows progress.
"""
import os
import pathlib
import re
import subprocess
import sys
import time

ROOT = pathlib.Path(__file__).resolve().parents[1]
JOB_BYTES = 2200 << 20  # of clang; with sanitizers twice as much
GCC_JOB_BYTES = 4 << 30
EDITED_MAX = 16  # with more files than this, compiling each alone is slower than compiling their batches
# Seconds of one core for 1,000 lines: in the code of decisions, and elsewhere.
COSTS = {"quick": (5.5, 3.3), "clang": (4.8, 2.8), "dev": (10, 4), "fuzz": (10, 4), "tsan": (7, 3.5)}
RELEASE_COSTS = (6.5, 7.5)
WITHOUT_BATCHES = 2.5  # times as long
STEP = re.compile(r"\[\d+/\d+\] (?:Building CXX object (\S+))?")


def read(path: pathlib.Path) -> str:
    return path.read_text(encoding="utf-8", errors="replace") if path.is_file() else ""


def room_here(system: pathlib.Path = pathlib.Path("/")) -> tuple[int, int]:
    """The processors and the bytes of free memory, within the limits of each cgroup above this process."""
    processors = [len(os.sched_getaffinity(0))]
    sizes = [int(kib) << 10 for kib in re.findall(r"MemAvailable: +(\d+)", read(system / "proc/meminfo"))]
    for controller, path in re.findall(r"^\d+:(memory|):/(.*)", read(system / "proc/self/cgroup"), re.M):
        for group in (pathlib.Path(path), *pathlib.Path(path).parents):
            folder = system / "sys/fs/cgroup" / controller / group
            sizes += map(int, re.findall(r"\d+", read(folder / "memory.max") or read(folder / "memory.limit_in_bytes")))
            quotas = re.findall(r"(\d+) (\d+)", read(folder / "cpu.max"))
            processors += [-(-int(quota) // int(period)) for quota, period in quotas]
    return min(processors), min(sizes, default=sys.maxsize)


def jobs_here(system: pathlib.Path = pathlib.Path("/"), job_bytes: int = JOB_BYTES) -> int:
    """As many as the processors and the free memory allow."""
    if given := os.environ.get("HS_JOBS"):
        if not given.isdecimal() or int(given) < 1:
            sys.exit(f"HS_JOBS={given} is not valid: give a number from 1")
        return int(given)
    processors, memory = room_here(system)
    return max(1, min(processors, memory // job_bytes))


def choose_compiler(preset: str, memory: int) -> list[str]:
    """Returns the options of CMake that let clang build where g++ would run out of memory."""
    fits = preset not in ("quick", "release") or memory >= GCC_JOB_BYTES or "CXX" in os.environ
    return [] if fits else ["--toolchain", str(ROOT / "cmake/clang.cmake")]


def compiled_alone(before: set[str], uncommitted: set[str]) -> set[str]:
    """A file stays alone after its commit, since putting it back would compile its batch again."""
    return next((files for files in (before | uncommitted, uncommitted) if len(files) <= EDITED_MAX), before)


def note_edited(folder: pathlib.Path) -> None:
    """Outside a git checkout, no file counts as edited."""
    status = subprocess.run(["git", "status", "--porcelain", "--untracked-files", "--no-renames", "src"], cwd=ROOT,
                            capture_output=True, text=True, check=False).stdout
    before = set(read(folder / "edited.txt").split())
    after = compiled_alone(before, set(re.findall(r"^[^D]{2} (\S+\.cc)$", status, re.M)))
    if after != before:
        (folder / "edited.txt").write_text("".join(path + "\n" for path in sorted(after)))


def quietly(*command: str | pathlib.Path) -> str:
    done = subprocess.run(command, cwd=ROOT, capture_output=True, text=True, check=False)
    if done.returncode != 0:
        sys.exit(done.stdout + done.stderr)
    return done.stdout


def configure(folder: pathlib.Path, targets: list[str]) -> None:
    folder.mkdir(parents=True, exist_ok=True)
    note_edited(folder)
    # A folder of an earlier release would keep its compiler.
    if "CMAKE_CACHE_MAJOR_VERSION:INTERNAL=3" in read(folder / "CMakeCache.txt") or not (folder / "build.ninja").exists():
        if compiler := choose_compiler(folder.name, room_here()[1]):
            print(f"g++ needs {GCC_JOB_BYTES >> 30} GB of free memory, so clang builds instead", flush=True)
            if subprocess.run([ROOT / "tools/deps", "clang"], check=False).returncode != 0:
                sys.exit(1)
        quietly("cmake", "--preset", folder.name, "--fresh", *compiler)
    if "unit_tests" in targets and "HS_TESTS:BOOL=ON" not in read(folder / "CMakeCache.txt"):
        quietly("cmake", "-DHS_TESTS=ON", folder)
    quietly("ninja", "-C", folder, "build.ninja")


def pending_costs(folder: pathlib.Path, targets: list[str]) -> dict[str, float]:
    """The seconds that each object takes which is out of date."""
    (folder / "dry.ninja").write_text("include build.ninja\n")  # a dry run of build.ninja ends at its own regeneration
    decisions, elsewhere = COSTS.get(folder.name, RELEASE_COSTS)
    factor = 1 if re.search("HS_BATCHES:BOOL=(ON|1)", read(folder / "CMakeCache.txt")) else WITHOUT_BATCHES
    costs = {}
    for made in re.findall(r"Building CXX object (\S+)", quietly("ninja", "-C", folder, "-n", "-f", "dry.ninja", *targets)):
        sources = re.findall(r'"(.+)"', read(folder / "units" / pathlib.Path(made).stem))
        lines = sum(read(ROOT / "src" / source).count("\n") for source in sources)
        costs[made] = 3 + factor * lines / 1000 * (decisions if "hs_decisions" in made else elsewhere)
    return costs


def about(seconds: float) -> str:
    return f"about {seconds / 60:.0f} min" if seconds >= 60 else "less than a minute"


def build(folder: pathlib.Path, targets: list[str]) -> int:
    of_clang = 2 * JOB_BYTES if folder.name in ("dev", "tsan") else JOB_BYTES
    jobs = jobs_here(job_bytes=of_clang if "clang++" in read(folder / "CMakeFiles/rules.ninja") else GCC_JOB_BYTES)
    costs, began = pending_costs(folder, targets), time.monotonic()
    total = sum(costs.values())
    if costs:
        print(f"building build/{folder.name}, {jobs} at a time: {about(max(total / jobs, *costs.values()))} "
              "if nothing is cached", flush=True)
        if room_here()[1] < JOB_BYTES:
            print(f"warning: with under {JOB_BYTES >> 20} MB of free memory the build may stall. "
                  "Run tools/package on a larger machine, and install that package here", file=sys.stderr, flush=True)
    with subprocess.Popen(["ninja", f"-j{jobs}", *targets], cwd=folder, stdout=subprocess.PIPE, text=True,
                          errors="replace") as ninja:
        for line in ninja.stdout or []:
            if not (step := STEP.match(line)):
                print(line.replace("ninja: no work to do.\n", ""), end="", flush=True)
            elif costs.pop(step[1], 0) > total / 100:
                minutes, seconds = divmod(int(time.monotonic() - began), 60)
                name = pathlib.Path(step[1]).name.removesuffix(".cc.o")
                print(f"{100 * (1 - sum(costs.values()) / total):4.0f} % at {minutes}:{seconds:02}  {name}", flush=True)
    if total and ninja.returncode == 0:
        print(f"built in {time.monotonic() - began:.0f} s: build/{folder.name}/bin")
    return ninja.returncode


if __name__ == "__main__":
    os.environ["NINJA_STATUS"] = "[%f/%t] "
    try:
        configure(ROOT / "build" / sys.argv[1], sys.argv[2:])
        sys.exit(build(ROOT / "build" / sys.argv[1], sys.argv[2:]))
    except KeyboardInterrupt:
        sys.exit(130)

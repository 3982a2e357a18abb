// Command slowsync runs a program, under the same process ID, as if its disk were slow to sync.
//
//	slowsync DELAY PROGRAM [ARG...]
//
// DELAY is a duration, or @FILE for a file that holds one and may be replaced while the program runs. While the
// duration is negative, the disk is paused.
//
// It delays fsync, fdatasync, and positional writes to files that were opened with O_DSYNC. A seccomp filter suspends
// those calls until a child process lets them continue, which needs Linux 5.5. LD_PRELOAD would be simpler, but has no
// effect on etcd, because Go programs bypass the C library.
package main

import (
	"errors"
	"fmt"
	"log"
	"os"
	"os/exec"
	"runtime"
	"strings"
	"syscall"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

const (
	supervisorName = "slowsync-supervisor"
	// listenerFd is the first of the supervisor's ExtraFiles.
	listenerFd = 3
	// pausePoll is how often a call on a paused disk reads the delay again.
	pausePoll = 20 * time.Millisecond
)

// notification is struct seccomp_notif of seccomp_unotify(2).
type notification struct {
	id     uint64
	thread uint32
	_      uint32
	call   int32
	_      uint32
	_      uint64
	args   [6]uint64
}

// response is struct seccomp_notif_resp.
type response struct {
	id    uint64
	_     int64
	_     int32
	flags uint32
}

// The filter and the supervisor's lifetime are tied to a thread, and only the thread that calls exec survives it.
func init() { runtime.LockOSThread() }

func main() {
	log.SetFlags(0)
	log.SetPrefix("slowsync: ")
	isSupervisor := os.Args[0] == supervisorName
	if len(os.Args) < 3 && !isSupervisor {
		log.Fatal("usage: slowsync DELAY PROGRAM [ARG...]")
	}
	delay := os.Args[1]
	if isSupervisor {
		log.Fatal(supervise(delay))
	}
	readDelay(delay) // Reject a bad value before the program starts.
	log.Fatal(execute(delay, os.Args[2:]))
}

func readDelay(text string) time.Duration {
	if path, isFile := strings.CutPrefix(text, "@"); isFile {
		content, err := os.ReadFile(path)
		if err != nil {
			log.Fatal(err)
		}
		text = strings.TrimSpace(string(content))
	}
	delay, err := time.ParseDuration(text)
	if err != nil {
		log.Fatal(err)
	}
	return delay
}

// execute replaces this process with command. It returns only on failure.
func execute(delay string, command []string) error {
	program, err := exec.LookPath(command[0])
	if err != nil {
		return err
	}
	listener, err := intercept(unix.SYS_FSYNC, unix.SYS_FDATASYNC, unix.SYS_PWRITE64, unix.SYS_PWRITEV)
	if err != nil {
		return fmt.Errorf("cannot install a seccomp filter: %w", err)
	}
	supervisor := exec.Cmd{
		Path:        "/proc/self/exe",
		Args:        []string{supervisorName, delay},
		Stderr:      os.Stderr,
		ExtraFiles:  []*os.File{listener},
		SysProcAttr: &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL},
	}
	if err := supervisor.Start(); err != nil {
		return err
	}
	return syscall.Exec(program, command, os.Environ())
}

// intercept returns the file on which the given system calls of this thread and its descendants are reported.
func intercept(calls ...uint32) (*os.File, error) {
	filter := []unix.SockFilter{{Code: unix.BPF_LD | unix.BPF_W | unix.BPF_ABS}}
	for _, call := range calls {
		filter = append(filter,
			unix.SockFilter{Code: unix.BPF_JMP | unix.BPF_JEQ, K: call, Jf: 1},
			unix.SockFilter{Code: unix.BPF_RET, K: unix.SECCOMP_RET_USER_NOTIF})
	}
	filter = append(filter, unix.SockFilter{Code: unix.BPF_RET, K: unix.SECCOMP_RET_ALLOW})
	if err := unix.Prctl(unix.PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0); err != nil {
		return nil, err
	}
	program := unix.SockFprog{Len: uint16(len(filter)), Filter: &filter[0]}
	fd, _, errno := unix.Syscall(unix.SYS_SECCOMP, unix.SECCOMP_SET_MODE_FILTER, unix.SECCOMP_FILTER_FLAG_NEW_LISTENER, uintptr(unsafe.Pointer(&program)))
	if errno != 0 {
		return nil, errno
	}
	return os.NewFile(fd, "seccomp"), nil
}

func supervise(delay string) error {
	for {
		var call notification
		switch err := ioctl(unix.SECCOMP_IOCTL_NOTIF_RECV, unsafe.Pointer(&call)); {
		case isAbandoned(err):
		case err != nil:
			return err
		case call.isSync():
			call.resumeAfter(delay)
		default:
			call.resume()
		}
	}
}

func (n notification) isSync() bool {
	if n.call == unix.SYS_FSYNC || n.call == unix.SYS_FDATASYNC {
		return true
	}
	var position, flags int64
	info, err := os.ReadFile(fmt.Sprintf("/proc/%d/fdinfo/%d", n.thread, int32(n.args[0])))
	if err == nil {
		_, err = fmt.Sscanf(string(info), "pos: %d\nflags: %o", &position, &flags)
	}
	if err != nil && !isAbandoned(err) {
		log.Fatal(err)
	}
	return flags&unix.O_DSYNC != 0
}

func (n notification) resumeAfter(delay string) {
	if duration := readDelay(delay); duration >= 0 {
		time.AfterFunc(duration, n.resume)
	} else {
		time.AfterFunc(pausePoll, func() { n.resumeAfter(delay) })
	}
}

func (n notification) resume() {
	proceed := response{id: n.id, flags: unix.SECCOMP_USER_NOTIF_FLAG_CONTINUE}
	if err := ioctl(unix.SECCOMP_IOCTL_NOTIF_SEND, unsafe.Pointer(&proceed)); err != nil && !isAbandoned(err) {
		log.Fatal(err)
	}
}

// isAbandoned reports whether the calling thread has exited, or a signal has interrupted its call.
func isAbandoned(err error) bool {
	return errors.Is(err, unix.ENOENT) || errors.Is(err, unix.ESRCH)
}

func ioctl(request uintptr, argument unsafe.Pointer) error {
	for {
		switch _, _, errno := unix.Syscall(unix.SYS_IOCTL, listenerFd, request, uintptr(argument)); errno {
		case 0:
			return nil
		case unix.EINTR:
		default:
			return errno
		}
	}
}

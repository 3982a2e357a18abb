// Command zonelink relays loopback connections with the latency of a link between zones. It prints one line when it
// listens, and exits when its stdin closes.
//
//	zonelink -delay 1ms LISTEN_PORT:TARGET_PORT...
//
// The timers of Node.js and of Go's runtime count whole milliseconds, so this program sleeps in the kernel.
package main

import (
	"flag"
	"io"
	"log"
	"net"
	"os"
	"runtime"
	"strings"
	"syscall"
	"time"

	"keelson.invalid/bench/internal/report"
)

const (
	readBytes      = 64 << 10
	packetsPerLink = 4096
	// sleepersMax exceeds the links that carry data at once. A sleeping thread holds one of Go's processors for a while.
	sleepersMax = 16
)

var delay = flag.Duration("delay", time.Millisecond, "the latency in each direction")

type packet struct {
	payload []byte
	arrival time.Time
}

func main() {
	log.SetFlags(0)
	flag.Parse()
	runtime.GOMAXPROCS(sleepersMax)
	for _, ports := range flag.Args() {
		listenPort, targetPort, isPair := strings.Cut(ports, ":")
		if !isPair {
			log.Fatalf("expected LISTEN_PORT:TARGET_PORT, not %q", ports)
		}
		listener, err := net.Listen("tcp", net.JoinHostPort("127.0.0.1", listenPort))
		check("listen", err)
		go accept(listener, net.JoinHostPort("127.0.0.1", targetPort))
	}
	check("print the result", report.Print(map[string]int{"links": flag.NArg()}))
	_, err := io.Copy(io.Discard, os.Stdin)
	check("read stdin", err)
}

func check(action string, err error) {
	if err != nil {
		log.Fatalf("cannot %s: %v", action, err)
	}
}

func accept(listener net.Listener, target string) {
	for {
		caller, err := listener.Accept()
		check("accept", err)
		callee, err := net.Dial("tcp", target)
		if err != nil {
			// The member does not listen yet, and its peer will retry.
			caller.Close()
			continue
		}
		link(caller, callee)
		link(callee, caller)
	}
}

// link copies one direction. An error on either connection closes the other, which reports it to that member.
func link(source, destination net.Conn) {
	inFlight := make(chan packet, packetsPerLink)
	go func() {
		defer close(inFlight)
		for buffer := make([]byte, readBytes); ; {
			n, err := source.Read(buffer)
			if err != nil {
				return
			}
			inFlight <- packet{payload: append([]byte(nil), buffer[:n]...), arrival: time.Now().Add(*delay)}
		}
	}()
	go func() {
		defer destination.Close()
		for next := range inFlight {
			sleepUntil(next.arrival)
			if _, err := destination.Write(next.payload); err != nil {
				source.Close()
			}
		}
	}()
}

func sleepUntil(deadline time.Time) {
	left := syscall.NsecToTimespec(max(0, time.Until(deadline).Nanoseconds()))
	for left.Nano() > 0 && syscall.Nanosleep(&left, &left) == syscall.EINTR {
	}
}

package main

import (
	"context"
	"errors"
	"net"
	"sync/atomic"
	"syscall"
	"time"
)

const (
	// segmentBytes is the most that an impaired link transfers at once.
	segmentBytes = 16 << 10
	// receiveBufferBytes keeps the kernel from accepting megabytes on behalf of a client that does not read.
	receiveBufferBytes = 64 << 10
	// packetBytes is Ethernet's. With loopback's large packets, the server's kernel would buffer megabytes too.
	packetBytes = 1448
)

// link describes each connection of a group. The zero value is a fast link.
type link struct {
	// BytesPerSecond limits each direction.
	BytesPerSecond int
	// PauseAfterBytes stops both directions once they have carried this much of the load together.
	PauseAfterBytes int64
}

func (l link) isFast() bool { return l == link{} }

func (l link) dial(ctx context.Context, address string, phases *phases) (net.Conn, error) {
	if l.isFast() {
		return new(net.Dialer).DialContext(ctx, "tcp", address)
	}
	conn, err := (&net.Dialer{Control: limitBuffers}).DialContext(ctx, "tcp", address)
	if err != nil {
		return nil, err
	}
	return &impairedConn{Conn: conn, link: l, phases: phases}, nil
}

func limitBuffers(_, _ string, socket syscall.RawConn) error {
	var optionsErr error
	err := socket.Control(func(fd uintptr) {
		optionsErr = errors.Join(
			syscall.SetsockoptInt(int(fd), syscall.SOL_SOCKET, syscall.SO_RCVBUF, receiveBufferBytes),
			syscall.SetsockoptInt(int(fd), syscall.IPPROTO_TCP, syscall.TCP_MAXSEG, packetBytes))
	})
	return errors.Join(err, optionsErr)
}

// impairedConn is slow or paused from the start of the load until the links heal.
type impairedConn struct {
	net.Conn
	link         link
	phases       *phases
	carriedBytes atomic.Int64
}

func (c *impairedConn) Read(buffer []byte) (int, error) {
	n, err := c.Conn.Read(buffer[:min(len(buffer), segmentBytes)])
	c.delay(n)
	return n, err
}

func (c *impairedConn) Write(buffer []byte) (written int, err error) {
	for written < len(buffer) && err == nil {
		n := min(len(buffer)-written, segmentBytes)
		c.delay(n)
		n, err = c.Conn.Write(buffer[written : written+n])
		written += n
	}
	return written, err
}

func (c *impairedConn) delay(bytes int) {
	switch {
	case !c.phases.started.reached() || c.phases.healed.reached():
	case c.link.BytesPerSecond > 0:
		time.Sleep(time.Duration(bytes) * time.Second / time.Duration(c.link.BytesPerSecond))
	case c.carriedBytes.Add(int64(bytes)) > c.link.PauseAfterBytes:
		<-c.phases.healed.done
	}
}

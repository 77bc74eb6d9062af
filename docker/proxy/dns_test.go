package main

import (
	"fmt"
	"net"
	"net/netip"
	"testing"

	"golang.org/x/net/dns/dnsmessage"
)

// serveDNS answers queries for one name with these addresses, each time after the answer to some other query.
func serveDNS(t *testing.T, name string, addresses ...string) string {
	socket, err := net.ListenPacket("udp4", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { socket.Close() })
	go func() {
		for buffer := make([]byte, 512); ; {
			size, client, err := socket.ReadFrom(buffer)
			var message dnsmessage.Message
			if err != nil || message.Unpack(buffer[:size]) != nil {
				return
			}
			send := func(id uint16) {
				message.ID, message.Response = id, true
				packed, _ := message.Pack()
				_, _ = socket.WriteTo(packed, client)
			}
			id, asked := message.ID, message.Questions[0].Name
			send(id + 1)
			for _, address := range addresses {
				if asked.String() == name+"." {
					message.Answers = append(message.Answers, dnsmessage.Resource{
						Header: dnsmessage.ResourceHeader{Name: asked, Class: dnsmessage.ClassINET},
						Body:   &dnsmessage.AResource{A: netip.MustParseAddr(address).As4()},
					})
				}
			}
			send(id)
		}
	}()
	return socket.LocalAddr().String()
}

var clusterNetwork = []netip.Prefix{netip.MustParsePrefix("10.0.0.9/24")}

func TestAddressesOutsideTheOwnNetworksAreIgnored(t *testing.T) {
	server := serveDNS(t, "abc", "192.0.2.7", "10.0.0.1", "127.0.0.1", "10.0.1.1")
	if got := fmt.Sprint(lookupAt(server, clusterNetwork)("abc")); got != "[10.0.0.1]" {
		t.Fatal(got)
	}
}

func TestAContainerIDMayHaveOnlyDigits(t *testing.T) {
	lookUp := lookupAt(serveDNS(t, "123456789012", "10.0.0.1"), clusterNetwork)
	if got := fmt.Sprint(lookUp("123456789012"), lookUp("other")); got != "[10.0.0.1] []" {
		t.Fatal(got)
	}
}
